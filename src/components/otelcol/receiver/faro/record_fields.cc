#include "components/otelcol/receiver/faro/record_fields.h"

#include <array>
#include <utility>
#include <xxhash.h>

#include <fmt/format.h>

#include "text/patterns/search_expression.h"

namespace alloy::otelcol::receiver_faro {
namespace {

using wire::FaroFields;

template <class Item>
FaroFields begin(const Item& item, std::string_view kind, std::string_view level) {
  static const TimeLayout layout("2006-01-02T15:04:05.999Z");
  FaroFields fields;
  fields.set("timestamp", layout.format(item.timestamp.time));
  fields.set("kind", kind);
  fields.set("level", level);
  return fields;
}

void add_action(const wire::FaroAction& action, FaroFields& fields) {
  fields.set("action_id", action.id);
  fields.set("action_name", action.name);
  fields.set("action_parent_id", action.parent_id);
}

void add_brands(const wire::FaroMeta& meta, FaroFields& fields) {
  fields.set("browser_brands", meta.browser.brands);
  int index = 0;
  for (const wire::FaroNameAndVersion& brand : meta.browser.brand_list) {
    fields.set(fmt::format("browser_brand_{}_brand", index), brand.name);
    fields.set(fmt::format("browser_brand_{}_version", index++), brand.version);
  }
}

void add_device(const wire::FaroMeta& meta, FaroFields& fields) {
  fields.set("device_manufacturer", meta.device.manufacturer);
  fields.set("device_model_identifier", meta.device.model_identifier);
  fields.set("device_model_name", meta.device.model_name);
  fields.set("device_brand", meta.device.brand);
  fields.set("device_is_physical", meta.device.is_physical ? "true" : "");
  fields.set("device_type", meta.device.type);
  fields.set("os_name", meta.system.name);
  fields.set("os_version", meta.system.version);
  fields.set("os_build_id", meta.system.build_id);
  fields.set("os_detail", meta.system.detail);
}

void add_place(const wire::FaroMeta& meta, FaroFields& fields) {
  fields.set("geo_continent_iso", meta.place.continent);
  fields.set("geo_country_iso", meta.place.country);
  fields.set("geo_subdivision_iso", meta.place.subdivision);
  fields.set("geo_city", meta.place.city);
  fields.set("geo_asn_org", meta.place.network);
  fields.set("geo_asn_id", meta.place.network_id);
}

}  // namespace

FaroFields describe_item(const wire::FaroLog& log) {
  FaroFields fields = begin(log, "log", log.level.empty() ? "info" : log.level);
  fields.set("message", log.message);
  fields.add(log.context, "context_");
  wire::add_trace(log.trace, fields);
  add_action(log.action, fields);
  return fields;
}

FaroFields describe_item(const wire::FaroException& exception) {
  FaroFields fields = begin(exception, "exception", "error");
  fields.set("type", exception.type);
  fields.set("value", exception.value);
  fields.set("fatal", exception.is_fatal ? "true" : "");
  fields.set("stacktrace", wire::describe(exception));
  wire::add_trace(exception.trace, fields);
  fields.add(exception.context, "context_");
  add_action(exception.action, fields);
  return fields;
}

// A measurement's values are written twice: under their names, and as numbers for queries.
FaroFields describe_item(const wire::FaroMeasurement& measurement) {
  FaroFields fields = begin(measurement, "measurement", "info");
  fields.set("type", measurement.type);
  fields.add(measurement.context, "context_");
  for (const auto& [name, value] : measurement.values) fields.set(name, fmt::format("{:f}", value));
  wire::add_trace(measurement.trace, fields);
  for (const auto& [name, value] : measurement.values)
    fields.set(fmt::format("value_{}", name), value);
  add_action(measurement.action, fields);
  return fields;
}

FaroFields describe_item(const wire::FaroEvent& event) {
  FaroFields fields = begin(event, "event", "info");
  fields.set("event_name", event.name);
  fields.set("event_domain", event.domain);
  fields.add(event.attributes, "event_data_");
  add_action(event.action, fields);
  wire::add_trace(event.trace, fields);
  return fields;
}

FaroFields describe_page(const wire::FaroMeta& meta) {
  FaroFields fields;
  wire::add_app(meta, fields);
  fields.set("app_installation_id", meta.app.installation_id);
  wire::add_visit(meta, fields);
  add_brands(meta, fields);
  add_device(meta, fields);
  fields.set("k6_isK6Browser", meta.k6.is_browser ? "true" : "");
  fields.set("k6_testRunId", meta.k6.test_run_id);
  fields.set("view_name", meta.view_name);
  add_place(meta, fields);
  return fields;
}

uint64_t group_of(const wire::FaroException& exception) {
  // The patterns and their order decide the hash, so both are the same as in Grafana Alloy.
  static const auto patterns = [] {
    const auto pattern = [](std::string_view source, std::string_view replacement) {
      return std::pair(SearchExpression::create(source).value(), replacement);
    };
    return std::array{
        pattern("Cannot read (property|properties) '([^']+)'", "Cannot read $1 '<PROPERTY>'"),
        pattern(R"(https?://[^\s<>"{}|\\^`\[\]]+)", "<URL>"),
        pattern("0x[0-9a-fA-F]+", "<ADDRESS>"),
        pattern("[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}", "<UUID>"),
        pattern(R"(\b(id|ID|Id)\s*[:\s=]\s*\d+\b)", "${1} <ID>"),
        pattern(R"(\d{4}-\d{2}-\d{2}[T ]\d{2}:\d{2}:\d{2})", "<TIMESTAMP>"),
        pattern(R"((?:[A-Za-z]:)?[/\\][\w\-._/\\]+\.(js|ts|jsx|tsx|css|html)\b)", "<PATH>")};
  }();
  std::string text = exception.value;
  for (const auto& [expression, replacement] : patterns)
    text = expression.replace_all(text, replacement);
  return XXH3_64bits(text.data(), text.size());
}

}  // namespace alloy::otelcol::receiver_faro
