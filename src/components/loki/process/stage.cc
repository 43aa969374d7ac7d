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

// The input stays out of the log: a later stage may mask it, and the log may go to another tenant.
void Stage::report_first_unmatched() {
  unmatched_counter_ = &registry_->counter("loki_process_unmatched_lines_total",
                                           "A count of lines that a stage couldn't use",
                                           {{"stage", std::string(name_)}});
  unmatched_logger_.warn(
      "a stage couldn't use a line; further ones are only counted, and the web UI shows the last",
      {{"stage", name_}});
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
