#include "convert/otelcol/otelcol.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/collector.h"
#include "convert/otelcol/environment.h"
#include "convert/source_file.h"

namespace alloy::convert::otelcol {
namespace {

constexpr std::array sections = {Section::receiver, Section::processor, Section::exporter,
                                 Section::connector, Section::extension};

std::string key_of(Section section) { return fmt::format("{}s", name_of(section)); }

bool is_empty(const YamlNode* node) { return node == nullptr || node->members.empty(); }

bool is_configured(const YamlNode& root, Section section, std::string_view id) {
  const YamlNode* components = root.find(key_of(section));
  return components != nullptr && components->find(id) != nullptr;
}

// Checks that the components of a pipeline exist.
Result<> check_pipeline(const YamlNode& root, const YamlMember& pipeline) {
  const std::string where = fmt::format("service::pipelines::{}: ", pipeline.key);
  for (const Section section : {Section::receiver, Section::processor, Section::exporter}) {
    const YamlNode* ids = pipeline.value.find(key_of(section));
    if (ids != nullptr && !ids->is_null() && !ids->is_list())
      return fail(fmt::format("{}{} must be a list (line {})", where, key_of(section), ids->line));
    const bool has_none = ids == nullptr || ids->items.empty();
    if (has_none && section != Section::processor)
      return fail(fmt::format("{}must have at least one {}", where, name_of(section)));
    if (has_none) continue;
    for (const YamlNode& id : ids->items) {
      const bool may_be_connector = section != Section::processor;
      if (is_configured(root, section, id.text) ||
          (may_be_connector && is_configured(root, Section::connector, id.text)))
        continue;
      return fail(fmt::format("{}references {} {} which is not configured", where, name_of(section),
                              quote(id.text)));
    }
  }
  return {};
}

Result<> validate(const YamlNode& root) {
  if (is_empty(root.find("receivers")))
    return fail("no receiver configuration specified in config");
  if (is_empty(root.find("exporters")))
    return fail("no exporter configuration specified in config");
  const YamlNode* service = root.find("service");
  const YamlNode* pipelines = service == nullptr ? nullptr : service->find("pipelines");
  if (is_empty(pipelines))
    return fail(
        "service::pipelines config validation failed: service must have at least one pipeline");
  if (const YamlNode* extensions = service->find("extensions")) {
    for (const YamlNode& id : extensions->items)
      if (!is_configured(root, Section::extension, id.text))
        return fail(
            fmt::format("service::extensions: references extension {} which is not configured",
                        quote(id.text)));
  }
  for (const YamlMember& pipeline : pipelines->members) TRY(check_pipeline(root, pipeline));
  return {};
}

// Settings of the Collector's own logs that have no counterpart.
struct Unsupported {
  std::string_view name;
  Severity severity;
};
constexpr Unsupported log_settings[] = {
    {"development", Severity::warning},        {"disable_caller", Severity::warning},
    {"disable_stacktrace", Severity::warning}, {"sampling", Severity::warning},
    {"output_paths", Severity::critical},      {"error_output_paths", Severity::critical},
    {"initial_fields", Severity::critical},    {"processors", Severity::critical},
};

// Tells whether the setting has the same effect as its default.
bool is_usual(const YamlNode& value) {
  if (value.is_list())
    return value.items.empty() || (value.items.size() == 1 && value.items[0].text == "stderr");
  return value.is_null() || value.boolean() == false;
}

void convert_logs(const YamlNode& logs, std::vector<Component>& components,
                  Diagnostics& diagnostics) {
  Component logging{"logging", {}};
  const std::string level = ascii::lower(logs.text_of("level"));
  constexpr std::string_view levels[] = {"debug", "warn", "error"};
  if (std::ranges::find(levels, level) != std::end(levels))
    logging.arguments.set("level", Value::string(level));
  const std::string_view encoding = logs.text_of("encoding");
  if (encoding == "json") logging.arguments.set("format", Value::string("json"));
  if (encoding == "console")
    diagnostics.add(Severity::info,
                    "console log format is not supported, using default log format");
  if (!logging.arguments.entries().empty()) components.push_back(std::move(logging));
  for (const Unsupported& setting : log_settings) {
    const YamlNode* given = logs.find(setting.name);
    if (given != nullptr && !is_usual(*given))
      diagnostics.add(
          setting.severity,
          fmt::format("the service/telemetry/logs/{} configuration is not supported", setting.name),
          given->line);
  }
}

void convert_telemetry(const YamlNode& telemetry, std::vector<Component>& components,
                       Diagnostics& diagnostics) {
  if (const YamlNode* logs = telemetry.find("logs")) convert_logs(*logs, components, diagnostics);
  const YamlNode* metrics = telemetry.find("metrics");
  if (metrics != nullptr && metrics->find("readers") != nullptr)
    diagnostics.add(Severity::warning,
                    "the service/telemetry/metrics/readers configuration is not supported; this "
                    "program's own metrics are at /metrics, and prometheus.exporter.self has them");
  const YamlNode* traces = telemetry.find("traces");
  for (const std::string_view name : {"processors", "propagators"}) {
    if (traces != nullptr && traces->find(name) != nullptr)
      diagnostics.add(
          Severity::critical,
          fmt::format("the service/telemetry/traces/{} configuration is not supported", name));
  }
}

void refuse(Conversion& result, std::string_view doing, std::string_view why) {
  result.diagnostics.add(Severity::critical, fmt::format("{}: {}", doing, why));
}

}  // namespace

std::string find_unknown(const YamlNode& root) {
  std::string unknown;
  const auto add = [&](std::string what) { unknown += "\n" + what; };
  for (const YamlMember& member : root.members) {
    const bool is_known =
        member.key == "service" || std::ranges::any_of(sections, [&](Section section) {
          return member.key == key_of(section);
        });
    if (!is_known)
      add(fmt::format("'otelcol.configSettings' has invalid keys: {} (line {})", member.key,
                      member.line));
  }
  for (const Section section : sections) {
    const YamlNode* components = root.find(key_of(section));
    if (components == nullptr) continue;
    for (const YamlMember& member : components->members) {
      if (find_kind(section, type_of(member.key)) != nullptr) continue;
      add(fmt::format("'{}' unknown type: {} for id: {} (line {})", key_of(section),
                      quote(type_of(member.key)), quote(member.key), member.line));
    }
  }
  return unknown;
}

Conversion convert(const Input& input) {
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
  constexpr std::string_view decoding =
      "cannot unmarshal the configuration: decoding failed due to the following error(s):\n";
  if (const std::string unknown = find_unknown(*root); !unknown.empty()) {
    refuse(result, reading, fmt::format("{}{}", decoding, unknown));
    return result;
  }
  if (auto valid = validate(*root); !valid) {
    refuse(result, "failed to validate config", valid.error().message());
    return result;
  }
  std::vector<Component> components;
  if (const YamlNode* telemetry = root->find("service")->find("telemetry"))
    convert_telemetry(*telemetry, components, result.diagnostics);
  CollectorConverter converter(
      {.root = *root, .catalogue = input.catalogue, .purpose = input.purpose});
  if (auto converted = converter.convert(components, result.diagnostics); !converted) {
    refuse(result, reading, fmt::format("{}{}", decoding, converted.error().message()));
    return result;
  }
  finish(std::move(components), input.catalogue, result);
  result.text = with_variables(result.text);
  return result;
}

}  // namespace alloy::convert::otelcol
