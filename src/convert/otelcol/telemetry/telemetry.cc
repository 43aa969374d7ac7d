#include "convert/otelcol/telemetry/telemetry.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/otelcol/telemetry/own_pipelines.h"
#include "convert/pipeline.h"

namespace alloy::convert::otelcol {
namespace {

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

// A Collector that can't report about itself as it is told should still do its work.
Severity severity_in(Wiring wiring, Severity in_conversion) {
  return wiring == Wiring::as_collector ? Severity::warning : in_conversion;
}

// The setting must be one of the words; an unexpanded variable can't select one.
void check_word(const YamlNode& map, std::string_view key,
                std::initializer_list<std::string_view> words, Diagnostics& diagnostics) {
  const YamlNode* const given = map.find(key);
  if (given == nullptr || given->is_null() || contains(words, ascii::lower(given->text))) return;
  if (has_variable(given->text))
    return diagnostics.add_ignored(fmt::format("a variable as {}", key), given->line);
  diagnostics.add(Severity::warning,
                  fmt::format("{} is none of {}, and is left out", key, fmt::join(words, ", ")),
                  given->line);
}

void convert_logs(const YamlNode& logs, Wiring wiring, std::vector<Component>& components,
                  Diagnostics& diagnostics) {
  Component logging{"logging", {}};
  std::string level = ascii::lower(logs.text_of("level"));
  if (wiring == Wiring::as_collector) {
    check_word(logs, "level", {"debug", "info", "warn", "error", "dpanic", "panic", "fatal"},
               diagnostics);
    check_word(logs, "encoding", {"console", "json"}, diagnostics);
    if (level == "dpanic" || level == "panic" || level == "fatal") level = "error";
  }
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
          severity_in(wiring, setting.severity),
          fmt::format("the service/telemetry/logs/{} configuration is not supported", setting.name),
          given->line);
  }
}

const YamlNode* find_path(const YamlNode& root, std::initializer_list<std::string_view> keys) {
  const YamlNode* node = &root;
  for (const std::string_view key : keys) node = node == nullptr ? nullptr : node->find(key);
  return node;
}

Draft metrics_page(std::string address) {
  Draft page;
  page.set("endpoint", Value::string(std::move(address)));
  return page;
}

void add_constant_labels(const YamlNode& choice, Draft& names, Diagnostics& diagnostics) {
  if (choice.is_null()) return;
  report_others(choice, {"included", "excluded"}, diagnostics);
  Draft& labels = names.block("resource_labels");
  for (const std::string_view name : {"included", "excluded"}) {
    std::vector<Value> keys;
    const YamlNode* const given = choice.find(name);
    if (given == nullptr) continue;
    if (given->is_map()) diagnostics.add_ignored(fmt::format("a map as {}", name), given->line);
    const YamlNode list = given->is_scalar() ? split_at_commas(*given) : *given;
    for (const YamlNode& key : list.items) keys.push_back(Value::string(key.text));
    if (!keys.empty()) labels.set(name, Value::array(std::move(keys)));
  }
}

// Returns the arguments of each server for the Collector's own metrics.
std::vector<Draft> metrics_pages(const YamlNode& metrics, Diagnostics& diagnostics) {
  check_word(metrics, "level", {"none", "basic", "normal", "detailed"}, diagnostics);
  if (ascii::lower(metrics.text_of("level")) == "none") return {};
  const YamlNode* readers = metrics.find("readers");
  if (readers == nullptr) {
    const std::string_view older = metrics.text_of("address");
    return {metrics_page(std::string(older.empty() ? "localhost:8888" : older))};
  }
  if (!readers->is_list() && !readers->is_null())
    diagnostics.add(Severity::warning, "readers is no list, and is left out", readers->line);
  if (const YamlNode* older = metrics.find("address"); older != nullptr && !older->text.empty())
    diagnostics.add_ignored("address beside readers", older->line);
  std::vector<Draft> pages;
  for (const YamlNode& reader : readers->items) {
    const YamlNode* served = find_path(reader, {"pull", "exporter", "prometheus"});
    if (served == nullptr) {
      diagnostics.add_ignored("a reader of the Collector's own metrics that can't be used",
                              reader.line);
      continue;
    }
    report_others(reader, {"pull"}, diagnostics);
    report_others(*reader.find("pull"), {"exporter"}, diagnostics);
    report_others(*find_path(reader, {"pull", "exporter"}), {"prometheus"}, diagnostics);
    Draft names;
    for (const YamlMember& member : served->members) {
      if (member.key == "host" || member.key == "port") continue;
      if (member.key == "with_resource_constant_labels") {
        add_constant_labels(member.value, names, diagnostics);
        continue;
      }
      const auto flag = member.value.boolean();
      if (member.key == "without_scope_info" && flag == true) continue;
      if (flag && (member.key == "without_type_suffix" || member.key == "without_units")) {
        // A user who configures the Collector's metric names doesn't need this program's own names.
        names.set("exclusive", Value::boolean(true));
        names.set(member.key, Value::boolean(*flag));
        continue;
      }
      diagnostics.add_ignored(fmt::format("{} in service.telemetry", member.key), member.line);
    }
    if (served->text_of("port").empty())
      diagnostics.add(Severity::warning, "the reader has no port", reader.line);
    const std::string_view host = served->text_of("host");
    const bool needs_brackets = host.contains(':') && !host.starts_with('[');
    pages.push_back(metrics_page(fmt::format(
        "{}:{}", needs_brackets ? fmt::format("[{}]", host) : host, served->text_of("port"))));
    pages.back().add("collector_names", std::move(names));
  }
  return pages;
}

void serve_metrics(const YamlNode& metrics, std::vector<Component>& components,
                   Diagnostics& diagnostics) {
  size_t count = 0;
  for (Draft& page : metrics_pages(metrics, diagnostics)) {
    Component server{"otelcol.extension.own_metrics", std::move(page)};
    server.arguments.label = numbered_label("default", count++);
    components.push_back(std::move(server));
  }
}

}  // namespace

void convert_telemetry(const YamlNode& root, Wiring wiring, std::vector<Component>& components,
                       Diagnostics& diagnostics) {
  const YamlNode* section = root.find("service")->find("telemetry");
  const YamlNode telemetry = section == nullptr ? YamlNode() : *section;
  if (const YamlNode* logs = telemetry.find("logs"))
    convert_logs(*logs, wiring, components, diagnostics);
  if (const YamlNode* resource = telemetry.find("resource");
      resource != nullptr && wiring == Wiring::by_name)
    diagnostics.add_ignored("service.telemetry.resource", resource->line);
  else if (resource != nullptr && resource->find("attributes") != nullptr)
    report_others(*resource, {"attributes"}, diagnostics);
  const YamlNode* metrics = telemetry.find("metrics");
  if (wiring == Wiring::as_collector) {
    serve_metrics(metrics == nullptr ? YamlNode() : *metrics, components, diagnostics);
  } else if (const YamlNode* address = find_path(telemetry, {"metrics", "address"})) {
    diagnostics.add_ignored("service.telemetry.metrics.address", address->line);
  } else if (metrics != nullptr && metrics->find("readers") != nullptr) {
    diagnostics.add(Severity::warning,
                    "the service/telemetry/metrics/readers configuration is not supported; this "
                    "program's own metrics are at /metrics, and prometheus.exporter.self has them");
  }
  if (const YamlNode* views = find_path(telemetry, {"metrics", "views"});
      views != nullptr && wiring == Wiring::by_name)
    diagnostics.add_ignored("service.telemetry.metrics.views", views->line);
  for (const std::string_view name : {"processors", "propagators"}) {
    const YamlNode* given = find_path(telemetry, {"traces", name});
    if (given == nullptr || (wiring == Wiring::as_collector && is_usual(*given))) continue;
    diagnostics.add(
        severity_in(wiring, Severity::critical),
        fmt::format("the service/telemetry/traces/{} configuration is not supported", name),
        given->line);
  }
}

}  // namespace alloy::convert::otelcol
