#include "components/otelcol/exporter/datadog/log_items.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/formats/cut_at_character.h"
#include "base/time/time_layout.h"
#include "components/otelcol/exporter/datadog/shared_tags.h"
#include "components/otelcol/exporter/datadog/tags.h"
#include "signals/otlp/any_value_json.h"
#include "signals/otlp/messages.h"
#include "text/hex.h"
#include "text/json/json_builder.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

// Limits for a request and for a log. Datadog truncates longer ones.
constexpr size_t items_max = 1000;
constexpr size_t log_request_bytes_max = 5'000'000;
constexpr size_t message_bytes_max = 1'000'000;
constexpr int depth_max = 10;

// Returns the last eight bytes of a hexadecimal id as a number, or nothing.
std::string decimal_id(std::string_view hex) {
  if (hex.size() < 16 ||
      hex.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) {
    return {};
  }
  return std::to_string(std::stoull(std::string(hex.substr(hex.size() - 16)), nullptr, 16));
}

std::string status_of_number(uint32_t number) {
  constexpr std::array<std::string_view, 6> names = {"trace", "debug", "info",
                                                     "warn",  "error", "fatal"};
  return std::string(names[std::min<size_t>((number - 1) / 4, names.size() - 1)]);
}

void append_member(std::string_view name, std::string_view json, std::string& out) {
  out.append(json_string(name)).append(":").append(json) += ',';
}

// The attributes of the scope replace those of the resource.
SharedTags shared_members(const otlp::Attributes& resource, const otlp::Attributes& scope) {
  SharedTags::Values values;
  for (const otlp::KeyValue& pair : resource) {
    const bool is_reserved = pair.key == "hostname" || pair.key == "service";
    values[is_reserved ? fmt::format("otel.{}", pair.key) : std::string(pair.key)] = &pair.value;
  }
  for (const otlp::KeyValue& pair : scope) values[std::string(pair.key)] = &pair.value;
  return {std::move(values), [](std::string_view name, std::string_view text, std::string& out) {
            append_member(name, json_string(text), out);
          }};
}

// What records take from their resource. It is prepared once, so that no record has to read it.
struct LogResource {
  explicit LogResource(const otlp::Attributes& resource)
      : members(shared_members(resource, {})),
        host(host_of(resource)),
        service(attribute_text(resource, "service.name")) {
    for (const std::string& tag : tags_of(resource)) tags += (tags.empty() ? "" : ",") + tag;
  }

  SharedTags members;
  std::string host;
  std::string service;
  std::string tags;
};

class LogItem {
 public:
  explicit LogItem(OutputBudget& budget) : budget_(budget) {}

  void add_attribute(const std::string& name, const AnyValue& value, int depth = 1) {
    if (value.is(AnyKind::map) && depth < depth_max) {
      for (const otlp::KeyValue& pair : value.as_map()) {
        if (!budget_.take(name.size())) return;
        add_attribute(fmt::format("{}.{}", name, pair.key), pair.value, depth + 1);
      }
      return;
    }
    std::string json;
    const bool is_scalar = value.is(AnyKind::text) || value.is(AnyKind::integer) ||
                           value.is(AnyKind::boolean) ||
                           (value.is(AnyKind::real) && std::isfinite(value.as_real()));
    if (is_scalar) {
      append_json(value, json);
    } else {
      json = json_string(value.to_text());
    }
    members_[name] = std::move(json);
  }
  void add_text(const std::string& name, std::string_view text) {
    members_[name] = json_string(text);
  }
  void remove_those_of(const SharedTags& shared) {
    std::erase_if(members_, [&](const auto& each) { return shared.find(each.first) != nullptr; });
  }

  void take_record_attribute(const otlp::KeyValue& pair);
  void add_ids(std::string_view trace_hex, std::string_view span_hex);
  std::string message;
  std::string status;
  std::string own_tags;

  std::string json(const SharedTags& shared) const {
    if (budget_.is_exceeded()) return {};  // Don't build the large text of a refused item.
    std::string text = "{";
    shared.write(members_, append_member, text);
    text.back() = '}';
    return text;
  }

 private:
  OutputBudget& budget_;
  SharedTags::Own members_;
};

void LogItem::add_ids(std::string_view trace_hex, std::string_view span_hex) {
  if (const std::string id = decimal_id(trace_hex); !id.empty()) {
    add_text("dd.trace_id", id);
    add_text("otel.trace_id", trace_hex);
  }
  if (const std::string id = decimal_id(span_hex); !id.empty()) {
    add_text("dd.span_id", id);
    add_text("otel.span_id", span_hex);
  }
}

// Adds an attribute of the record. Datadog treats some names as synonyms.
void LogItem::take_record_attribute(const otlp::KeyValue& pair) {
  std::string name;
  for (const char c : pair.key) {
    name += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  const auto is_one_of = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, name) != names.end();
  };
  if (is_one_of({"msg", "message", "log"})) {
    message = pair.value.to_text();
  } else if (is_one_of({"status", "severity", "level", "syslog.severity"})) {
    status = pair.value.to_text();
  } else if (is_one_of({"traceid", "trace_id", "contextmap.traceid", "oteltraceid"})) {
    add_ids(pair.value.to_text(), {});
  } else if (is_one_of({"spanid", "span_id", "contextmap.spanid", "otelspanid"})) {
    add_ids({}, pair.value.to_text());
  } else if (name == "ddtags") {
    own_tags = pair.value.to_text();
  } else {
    add_attribute(std::string(pair.key), pair.value);
  }
}

// `of_scope` has the attributes of the scope that aren't among the shared members.
std::string item_json(const LogResource& resource, const SharedTags& shared,
                      const otlp::Attributes& of_scope, const otlp::LogRecord& record,
                      const std::string& usual_host, OutputBudget& budget) {
  LogItem item(budget);
  for (const otlp::KeyValue& pair : record.attributes) item.take_record_attribute(pair);
  item.remove_those_of(shared);
  for (const otlp::KeyValue& pair : of_scope) {
    item.add_text(std::string(pair.key), pair.value.to_text());
  }
  item.add_ids(to_hex(record.trace_id), to_hex(record.span_id));
  if (!record.severity_text.empty()) {
    if (item.status.empty()) item.status = record.severity_text;
    item.add_text("otel.severity_text", record.severity_text);
  }
  if (record.severity_number != 0) {
    if (item.status.empty()) item.status = status_of_number(record.severity_number);
    item.add_text("otel.severity_number", std::to_string(record.severity_number));
  }
  item.add_text("status", item.status);
  if (const uint64_t time = record.time_unix_nano; time != 0) {
    constexpr uint64_t second = 1'000'000'000;
    item.add_text("otel.timestamp", std::to_string(time));
    item.add_text("@timestamp", TimeLayout("2006-01-02T15:04:05.000Z07:00")
                                    .format({.seconds = static_cast<int64_t>(time / second),
                                             .nanoseconds = static_cast<int32_t>(time % second)}));
  }
  if (item.message.empty()) item.message = record.body.to_text();
  item.message.resize(cut_at_character(item.message, message_bytes_max).size());
  item.add_text("message", item.message);
  std::string host = resource.host;
  if (host.empty()) host = host_of(record.attributes);
  item.add_text("hostname", host.empty() ? usual_host : host);
  std::string service = resource.service;
  if (service.empty()) service = attribute_text(record.attributes, "service.name");
  if (!service.empty()) item.add_text("service", service);
  const bool has_both = !resource.tags.empty() && !item.own_tags.empty();
  item.add_text("ddtags", resource.tags + (has_both ? "," : "") + item.own_tags);
  item.add_text("ddsource", "otlp_log_ingestion");
  return item.json(shared);
}

}  // namespace

Payloads log_payloads(std::string_view encoded, const std::string& host, OutputBudget& budget) {
  Payloads made;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  const auto add = [&](const std::string& json) {
    const bool fits = !made.payloads.empty() && made.payloads.back().items < items_max &&
                      made.payloads.back().body.size() + json.size() < log_request_bytes_max;
    if (!fits) made.payloads.push_back({"/api/v2/logs", "application/json", "", 0});
    Payload& payload = made.payloads.back();
    payload.body += (payload.items++ == 0 ? "[" : ",") + json;
  };
  for (const auto& resource : logs.read().resources) {
    const otlp::Attributes& attributes = resource.read().resource.read().attributes;
    const LogResource of_resource(attributes);
    for (const auto& scope : resource.read().scopes) {
      otlp::Attributes of_scope = scope.read().scope.read().attributes;
      // Merging a scope's attributes once for all its records costs as much as rereading the
      // resource.
      std::optional<SharedTags> joined;
      if (of_scope.size() * scope.read().items.size() > attributes.size())
        joined = shared_members(attributes, std::exchange(of_scope, {}));
      for (const auto& record : scope.read().items) {
        const std::string json = item_json(of_resource, joined ? *joined : of_resource.members,
                                           of_scope, record.read(), host, budget);
        if (!budget.take(json.size())) return {};
        add(json);
      }
    }
  }
  for (Payload& payload : made.payloads) payload.body += ']';
  return made;
}

}  // namespace alloy::otelcol::exporter_datadog
