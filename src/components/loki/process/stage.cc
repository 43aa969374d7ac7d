// Common functions of all stages.
#include "components/loki/process/stage.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "base/text.h"
#include "text/jmespath/jmespath.h"

namespace alloy::loki::process {

void Stage::append_counts(std::string_view path, size_t index,
                          std::vector<StageCounts>& out) const {
  const std::string own = std::string(path) + std::to_string(index + 1) + "." + std::string(name_);
  out.push_back({.name = own,
                 .in = in_,
                 .out = out_,
                 .dropped = dropped_,
                 .unmatched = unmatched_,
                 .example = valid_utf8(example_),
                 .reason = reason_});
  append_inner_counts(own + "/", out);
}

void warn_of_hyphen(std::string_view expression, const Logger& logger) {
  const std::string_view name = find_hyphenated_name(expression);
  if (name.empty()) return;
  logger.warn("a hyphen in an expression is a minus; a name with one has to stand in quotes",
              {{"expression", expression}, {"name", fmt::format("\"{}\"", name)}});
}

Counter& dropped_lines(MetricRegistry& metrics, std::string_view reason) {
  return metrics.counter("loki_process_dropped_lines_total",
                         "A count of all log lines dropped as a result of a pipeline stage",
                         flow::left_out(flow::logs), {{"reason", std::string(reason)}});
}

bool is_label_name(std::string_view name) { return !name.empty() && is_utf8(name); }

}  // namespace alloy::loki::process
