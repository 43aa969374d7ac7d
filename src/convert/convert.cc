#include "convert/convert.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "convert/agent/agent.h"
#include "convert/conversion_budget.h"
#include "convert/cut_guards.h"
#include "convert/otelcol/otelcol.h"
#include "convert/pipeline.h"
#include "convert/prometheus/prometheus.h"
#include "convert/promtail/promtail.h"
#include "convert/source_file.h"
#include "text/saved_text.h"

namespace alloy::convert {
namespace {

struct Format {
  std::string_view name;
  Conversion (*convert)(const Input& input);
  bool reviews_guards = false;  // The converter checks Input::former_guards itself.
};

Conversion refuse(std::string what) {
  Conversion result;
  result.diagnostics.add(Severity::critical, std::move(what));
  return result;
}

constexpr Format formats[] = {{"prometheus", &prometheus::convert},
                              {"promtail", &promtail::convert},
                              {"static", &agent::convert, true},
                              {"otelcol", &otelcol::convert, true},
                              {"otel", &otelcol::convert_as_collector, true}};

}  // namespace

Conversion convert(std::string_view format, const Input& input) {
  for (const Format& known : formats) {
    if (known.name != format) continue;
    SavedText saved = decode_saved_text(input.text);
    auto result = under_conversion_budget(input.text.size(), [&] {
      Input decoded{std::move(saved.text), input.extra_arguments, input.catalogue, input.purpose,
                    input.former_guards};
      if (!input.former_guards || known.reviews_guards) return known.convert(decoded);
      const auto root = read_source_file(decoded.text);
      return convert_without_cut_listener(std::move(decoded), root, known.convert);
    });
    if (!result) return refuse(result.error().message());
    if (saved.guessed_line > 0) {
      result->diagnostics.add(Severity::warning,
                              "The file is not UTF-8 and was read as Windows-1252",
                              saved.guessed_line);
    }
    return *std::move(result);
  }
  return refuse(fmt::format("unrecognized kind {} given to the config converter", quote(format)));
}

std::optional<Conversion> refuse_extra_arguments(const Input& input, std::string_view format) {
  if (input.extra_arguments.empty()) return std::nullopt;
  return refuse(fmt::format("extra arguments are not supported for the {} converter: [{}]", format,
                            fmt::join(input.extra_arguments, " ")));
}

void finish(std::vector<Component> components, Catalogue catalogue, Conversion& result) {
  if (ThreadBudget::current() != nullptr && ThreadBudget::current()->is_spent()) return;
  check_duplicates(components, result.diagnostics);
  if (result.diagnostics.has(Severity::critical)) return;
  auto text = write(components, catalogue);
  if (text) {
    result.text = *std::move(text);
  } else {
    result.diagnostics.add(Severity::critical, text.error().message());
  }
}

}  // namespace alloy::convert
