#include "components/otelcol/exporter/datadog/span.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/formats/cut_at_character.h"
#include "base/formats/unicode.h"
#include "base/protobuf.h"
#include "components/otelcol/exporter/datadog/span_names.h"
#include "signals/otlp/any_value_json.h"
#include "text/big_endian.h"
#include "text/hex.h"
#include "text/json/json_builder.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

using otlp::AnyKind;

constexpr size_t service_length_max = 100;

std::string json_attributes(const otlp::Attributes& attributes) {
  std::string json;
  append_json(otlp::AnyValue::of(const_cast<otlp::Attributes&>(attributes)), json);
  return json;
}

// Returns Datadog's name for an attribute, or "" if spans have a field of their own for it.
std::string meta_name(std::string_view attribute) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 11> names = {
      {{"client.address", "http.client_ip"},
       {"http.response.body.size", "http.response.content_length"},
       {"http.response.header.content-length", "http.response.content_length"},
       {"http.response.status_code", "http.status_code"},
       {"http.request.body.size", "http.request.content_length"},
       {"http.request.header.referrer", "http.referrer"},
       {"http.request.method", "http.method"},
       {"network.protocol.version", "http.version"},
       {"server.address", "http.server_name"},
       {"url.full", "http.url"},
       {"user_agent.original", "http.useragent"}}};
  for (const auto& [name, own] : names) {
    if (name == attribute) return std::string(own);
  }
  constexpr std::string_view header = "http.request.header.";
  if (attribute.starts_with(header)) {
    return fmt::format("http.request.headers.{}", attribute.substr(header.size()));
  }
  for (const std::string_view apart :
       {"service.name", "operation.name", "resource.name", "span.type"}) {
    if (attribute == apart) return {};
  }
  return std::string(attribute);
}

void add_events(const otlp::Span& span, DatadogSpan& made) {
  JsonList events;
  for (const auto& each : span.events) {
    const otlp::SpanEvent& event = each.read();
    JsonObject json;
    json.number("time_unix_nano", event.time_unix_nano).text("name", event.name);
    if (!event.attributes.empty()) json.raw("attributes", json_attributes(event.attributes));
    events.raw(json.json());
    if (event.name != "exception") continue;
    made.meta["_dd.span_events.has_exception"] = "true";
    constexpr std::array<std::pair<std::string_view, std::string_view>, 3> tags = {
        {{"exception.message", "error.msg"},
         {"exception.type", "error.type"},
         {"exception.stacktrace", "error.stack"}}};
    for (const auto& [attribute, tag] : tags) {
      const otlp::AnyValue* value = event.attributes.find(attribute);
      if (value != nullptr && made.is_error) made.meta[std::string(tag)] = value->to_text();
    }
  }
  if (!events.empty()) made.meta["events"] = events.json();
}

void add_links(const otlp::Span& span, DatadogSpan& made) {
  JsonList links;
  for (const auto& each : span.links) {
    const otlp::SpanLink& link = each.read();
    JsonObject json;
    json.text("trace_id", to_hex(link.trace_id)).text("span_id", to_hex(link.span_id));
    json.optional_text("tracestate", link.trace_state);
    if (!link.attributes.empty()) json.raw("attributes", json_attributes(link.attributes));
    links.raw(json.json());
  }
  if (!links.empty()) made.meta["_dd.span_links"] = links.json();
}

void add_status_tags(const otlp::Status& status, DatadogSpan& made) {
  constexpr std::array<std::string_view, 3> names = {"Unset", "Ok", "Error"};
  made.meta["otel.status_code"] = names[status.code < names.size() ? status.code : 0];
  if (!status.message.empty()) made.meta["otel.status_description"] = status.message;
  if (made.is_error && !made.meta.contains("error.msg")) {
    const auto code = made.metrics.find("http.status_code");
    if (!status.message.empty()) {
      made.meta["error.msg"] = status.message;
    } else if (code != made.metrics.end()) {
      made.meta["error.msg"] = std::to_string(static_cast<int>(code->second));
    }
  }
}

// Adds the attributes to the span as tags, without overwriting existing tags.
void add_attribute_tags(const otlp::Attributes& attributes, DatadogSpan& made) {
  for (const otlp::KeyValue& pair : attributes) {
    std::string name = meta_name(pair.key);
    if (name.empty()) continue;
    const bool is_number = pair.value.is(AnyKind::integer) || pair.value.is(AnyKind::real);
    if (is_number) {
      if (name == "sampling.priority") name = "_sampling_priority_v1";
      made.metrics.emplace(name, pair.value.is(AnyKind::real)
                                     ? pair.value.as_real()
                                     : static_cast<double>(pair.value.as_integer()));
    } else {
      made.meta.emplace(name, pair.value.to_text());
    }
  }
}

// Hides the literals in database statements, which may contain confidential data.
void hide_literals(DatadogSpan& made) {
  if (made.type != "sql" && made.type != "cassandra") return;
  const std::string clean = without_literals(made.resource);
  for (const char* name : {"db.statement", "db.query.text"}) {
    if (const std::string text = made.tag(name); !text.empty())
      made.meta[name] = without_literals(text);
  }
  made.resource = clean;
  if (made.of_resource->find("sql.query") == nullptr) made.meta.emplace("sql.query", clean);
}

otlp::Attributes with_short_names(const otlp::Attributes& resource, Scratch& scratch) {
  otlp::Attributes shortened;
  for (otlp::KeyValue pair : resource) {
    if (meta_name(pair.key).empty()) {
      const std::string text = pair.value.to_text();
      const std::string kept = pair.key == "service.name"
                                   ? normalized_tag(text, service_length_max)
                                   : std::string(cut_at_character(text, resource_length_max));
      pair.value = otlp::AnyValue::text(scratch.keep(std::string_view(kept)));
    }
    shortened.push_back(scratch, pair);
  }
  return shortened;
}

SharedTags::Values tag_values(const otlp::Attributes& resource) {
  SharedTags::Values values;
  for (const otlp::KeyValue& pair : resource)
    if (std::string name = meta_name(pair.key); !name.empty())
      values.emplace(std::move(name), &pair.value);
  return values;
}

void encode_tag(std::string_view name, std::string_view value, std::string& out) {
  ProtobufWriter entry;
  entry.text(1, name);
  entry.text(2, valid_utf8(value));
  protobuf::append_bytes_field(out, 10, entry.bytes());
}

}  // namespace

std::string normalized_tag(std::string_view text, size_t length_max) {
  std::string tag;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_letter = std::isalpha(byte) != 0 || byte >= 0x80 || c == ':';
    const bool is_inner = std::isdigit(byte) != 0 || c == '.' || c == '/' || c == '-';
    if (tag.size() >= length_max) break;
    if (is_letter) {
      tag += static_cast<char>(std::tolower(byte));
    } else if (tag.empty()) {
      continue;
    } else if (is_inner) {
      tag += c;
    } else if (tag.back() != '_') {
      tag += '_';
    }
  }
  while (tag.ends_with('_')) tag.pop_back();
  return tag;
}

SpanResource::SpanResource(const otlp::Attributes& resource, Scratch& scratch)
    : attributes(with_short_names(resource, scratch)), tags(tag_values(attributes), encode_tag) {
  for (const otlp::KeyValue& pair : attributes) by_key.emplace(pair.key, &pair.value);
}

DatadogSpan datadog_span(const otlp::Span& span, const SpanResource& resource,
                         const otlp::Scope& scope, const TraceArguments& arguments) {
  const SpanLookup lookup(span, resource);
  DatadogSpan made;
  made.of_resource = &resource.tags;
  made.service = normalized_tag(lookup.get({"service.name"}), service_length_max);
  if (made.service.empty()) made.service = "otlpresourcenoservicename";
  made.name = operation_name(lookup, scope, arguments);
  made.resource = resource_name(lookup, arguments);
  made.type = span_type(lookup);
  made.kind = kind_name(span.kind);
  made.trace_id = from_big_endian(span.trace_id);
  made.span_id = from_big_endian(span.span_id);
  made.parent_id = from_big_endian(span.parent_span_id);
  made.start = span.start_time_unix_nano;
  made.duration = std::max(span.end_time_unix_nano, made.start) - made.start;
  const otlp::Status& status = span.status.read();
  made.is_error = status.code == static_cast<uint32_t>(otlp::StatusCode::error);
  if (arguments.compute_top_level_by_span_kind) {
    made.is_top_level = made.parent_id == 0 || made.kind == "server" || made.kind == "consumer";
    made.is_measured = made.kind == "client" || made.kind == "producer";
  }
  made.meta["span.kind"] = made.kind;
  const std::string code = lookup.get({"http.status_code", "http.response.status_code"});
  if (const auto number = parse_integer(code)) {
    made.metrics["http.status_code"] = static_cast<double>(*number);
  }
  add_attribute_tags(span.attributes, made);
  made.meta["otel.trace_id"] = to_hex(span.trace_id);
  const auto add_tag = [&](std::string_view name, std::initializer_list<std::string_view> names) {
    if (std::string value = lookup.get(names); !value.empty()) {
      made.meta.emplace(name, std::move(value));
    }
  };
  add_tag("version", {"service.version"});
  add_tag("env", {"deployment.environment.name", "deployment.environment"});
  add_tag("db.name", {"db.namespace"});
  add_events(span, made);
  add_links(span, made);
  if (!span.trace_state.empty()) made.meta["w3c.tracestate"] = span.trace_state;
  if (!scope.name.empty()) made.meta["otel.library.name"] = scope.name;
  if (!scope.version.empty()) made.meta["otel.library.version"] = scope.version;
  add_status_tags(status, made);
  hide_literals(made);
  return made;
}

std::string DatadogSpan::message() const {
  ProtobufWriter out;
  out.text(1, service);
  out.text(2, name);
  out.text(3, resource);
  out.number(4, trace_id);
  out.number(5, span_id);
  out.number(6, parent_id);
  out.number(7, start);
  out.number(8, duration);
  out.number(9, is_error ? 1 : 0);
  std::string bytes = out.bytes();
  of_resource->write(meta, encode_tag, bytes);
  ProtobufWriter rest;
  const auto add_number = [&](std::string_view tag, double value) {
    ProtobufWriter entry;
    entry.text(1, tag);
    entry.real(2, value);
    rest.message(11, entry);
  };
  for (const auto& [tag, value] : metrics) add_number(tag, value);
  if (is_top_level) add_number("_top_level", 1);
  if (is_measured) add_number("_dd.measured", 1);
  rest.text(12, type);
  bytes += rest.bytes();
  return bytes;
}

}  // namespace alloy::otelcol::exporter_datadog
