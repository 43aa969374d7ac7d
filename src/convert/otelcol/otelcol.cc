#include "convert/otelcol/otelcol.h"

#include <fmt/format.h>

#include "convert/otelcol/collector.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/guards/missing_guards.h"
#include "convert/otelcol/joined_totals.h"
#include "convert/otelcol/structure.h"
#include "convert/otelcol/surroundings.h"
#include "convert/otelcol/telemetry/own_pipelines.h"
#include "convert/otelcol/telemetry/telemetry.h"
#include "convert/source_file.h"

namespace alloy::convert::otelcol {
namespace {

void refuse(Conversion& result, std::string_view doing, std::string_view why) {
  result.diagnostics.add(Severity::critical, fmt::format("{}: {}", doing, why));
}

// Describes the input like a source of `alloy otel`, so that guards follow the same rules here.
MergedSources as_only_source(const Input& input, const YamlNode& marked) {
  MergedSources sources{.former_guards = input.former_guards.value_or(KnownGuards())};
  sources.texts.emplace_back("the file", input.text, ConfigText::Origin::file, marked);
  add_hollow_lines(marked, sources.hollow_lines);
  return sources;
}

Conversion convert_wired(const Input& input, Wiring wiring) {
  if (auto refused = refuse_extra_arguments(input, "otelcol")) return *std::move(refused);
  Conversion result;
  constexpr std::string_view reading = "failed to get otelcol config";
  auto root = read_source_file(input.text);
  if (!root) {
    refuse(result, reading,
           fmt::format("cannot retrieve the configuration: {}", root.error().message()));
    return result;
  }
  if (auto marked = mark_variables(*root); !marked) {
    refuse(result, reading,
           fmt::format("cannot resolve the configuration: {}", marked.error().message()));
    return result;
  }
  MergedSources sources = input.former_guards ? as_only_source(input, *root) : MergedSources();
  if (wiring == Wiring::as_collector) {
    apply_feature_gates(*root, {}, result.diagnostics);
    normalise_service(*root, result.diagnostics);
  } else if (!check_pairs(*root, result.diagnostics)) {
    return result;
  }
  if (result.diagnostics.has(Severity::critical)) return result;
  constexpr std::string_view decoding =
      "cannot unmarshal the configuration: decoding failed due to the following error(s):\n";
  if (const std::string unknown = find_unknown(*root, wiring); !unknown.empty()) {
    refuse(result, reading, fmt::format("{}{}", decoding, unknown));
    return result;
  }
  if (const auto error = check_service(*root)) {
    result.diagnostics.add(Severity::critical, "failed to validate config: " + error->message,
                           error->line);
    return result;
  }
  if (wiring == Wiring::as_collector) {
    for (const StructureError& error : check_signals(*root))
      result.diagnostics.add(Severity::critical, error.message, error.line);
    if (result.diagnostics.has(Severity::critical)) return result;
    leave_out_wrong_exporters(*root, result.diagnostics);
    fit_to_service(*root, result.diagnostics);
    join_totals_without_tenants(*root);
    add_own_pipelines(*root, result.diagnostics);
  }
  std::vector<Component> components;
  convert_telemetry(*root, wiring, components, result.diagnostics);
  CollectorConverter converter(
      {.root = *root, .catalogue = input.catalogue, .purpose = input.purpose, .wiring = wiring});
  if (auto converted = converter.convert(components, result.diagnostics); !converted) {
    refuse(result, reading, fmt::format("{}{}", decoding, converted.error().message()));
    return result;
  }
  if (input.former_guards) {
    sources.root = *root;
    result.guards =
        shut_where_guards_are_missing(components, converter.origins(), input.catalogue, sources);
    result.diagnostics.add_all(std::move(sources.diagnostics));
  }
  finish(std::move(components), input.catalogue, result);
  result.text = with_variables(result.text);
  return result;
}

}  // namespace

Conversion convert(const Input& input) { return convert_wired(input, Wiring::by_name); }

Conversion convert_as_collector(const Input& input) {
  return convert_wired(input, Wiring::as_collector);
}

}  // namespace alloy::convert::otelcol
