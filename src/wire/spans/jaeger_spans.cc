#include "wire/spans/jaeger_spans.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/formats/time_message.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "base/time/time_layout.h"
#include "text/base64.h"
#include "text/number_text.h"

namespace alloy::wire {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

constexpr uint64_t second = 1'000'000'000;
constexpr size_t trace_id_bytes = 16;
constexpr size_t span_id_bytes = 8;
constexpr uint32_t sampled_flag = 1;

// The enumerators have the numbers that Jaeger uses.
enum class TagType : uint8_t { text, boolean, integer, real, bytes };

struct Tag {
  std::string_view key;
  TagType type = TagType::text;
  std::string text = {};  // The value of a string or binary tag.
  AnyValue value = {};    // The value of a tag of any other type.
};

Tag tag_of(std::string_view key, const AnyValue& value) {
  switch (value.kind()) {
    case AnyKind::boolean:
      return {key, TagType::boolean, {}, value};
    case AnyKind::integer:
      return {key, TagType::integer, {}, value};
    case AnyKind::real:
      return {key, TagType::real, {}, value};
    case AnyKind::bytes:
      return {key, TagType::bytes, std::string(value.as_bytes()), {}};
    default:
      return {key, TagType::text, value.to_text(), {}};
  }
}

void add_tags(const otlp::Attributes& attributes, std::optional<std::string_view> without,
              std::vector<Tag>& tags) {
  for (const otlp::KeyValue& pair : attributes) {
    if (pair.key != without) tags.push_back(tag_of(pair.key, pair.value));
  }
}

void add_text(std::string_view key, std::string_view text, std::vector<Tag>& tags) {
  if (!text.empty()) tags.push_back({key, TagType::text, std::string(text), {}});
}

// Returns tags for everything that has no field in Jaeger.
std::vector<Tag> tags_of(const otlp::Span& span, const otlp::Scope& scope) {
  constexpr std::array<std::string_view, 6> kinds = {"",       "internal", "server",
                                                     "client", "producer", "consumer"};
  std::vector<Tag> tags;
  add_text("otel.scope.name", scope.name, tags);
  add_text("otel.scope.version", scope.version, tags);
  add_tags(span.attributes, std::nullopt, tags);
  if (span.kind < kinds.size()) add_text("span.kind", kinds[span.kind], tags);
  const otlp::Status& status = span.status.read();
  const bool is_error = status.code == static_cast<uint32_t>(otlp::StatusCode::error);
  const bool is_ok = status.code == static_cast<uint32_t>(otlp::StatusCode::ok);
  add_text("otel.status_code", is_error ? "ERROR" : is_ok ? "OK" : "", tags);
  if (is_error) tags.push_back({"error", TagType::boolean, {}, AnyValue::boolean(true)});
  add_text("otel.status_description", status.message, tags);
  add_text("w3c.tracestate", span.trace_state, tags);
  return tags;
}

// Jaeger refuses the whole request for an id of another length, such as a missing one.
std::string_view full_id(std::string_view id, size_t bytes) {
  static constexpr std::array<char, trace_id_bytes> zeros = {};
  return id.size() == bytes ? id : std::string_view(zeros.data(), bytes);
}

struct Reference {
  std::string_view trace_id;
  std::string_view span_id;
  bool follows = false;  // True for FOLLOWS_FROM, false for CHILD_OF.
};

// The parent comes first. A link to it only says how they are related.
std::vector<Reference> references_of(const otlp::Span& span) {
  const bool has_parent = span.parent_span_id.find_first_not_of('\0') != std::string_view::npos;
  std::vector<Reference> references;
  if (has_parent) references.push_back({span.trace_id, span.parent_span_id});
  for (const auto& each : span.links) {
    const otlp::SpanLink& link = each.read();
    const AnyValue* type = link.attributes.find("opentracing.ref_type");
    const bool follows = type == nullptr || type->to_text() != "child_of";
    const bool is_parent =
        has_parent && link.trace_id == span.trace_id && link.span_id == span.parent_span_id;
    if (is_parent) {
      references.front().follows = follows;
    } else {
      references.push_back({link.trace_id, link.span_id, follows});
    }
  }
  return references;
}

std::vector<Tag> fields_of(const otlp::SpanEvent& event) {
  std::vector<Tag> fields;
  if (event.attributes.find("event") == nullptr) add_text("event", event.name, fields);
  add_tags(event.attributes, std::nullopt, fields);
  return fields;
}

uint64_t duration_of(const otlp::Span& span) {
  return span.end_time_unix_nano > span.start_time_unix_nano
             ? span.end_time_unix_nano - span.start_time_unix_nano
             : 0;
}

void write_tags(ProtobufWriter& out, uint32_t field, const std::vector<Tag>& tags) {
  for (const Tag& tag : tags) {
    ProtobufWriter message;
    message.text(1, tag.key);
    message.number(2, static_cast<uint64_t>(tag.type));
    if (tag.type == TagType::text) message.text(3, tag.text);
    if (tag.type == TagType::boolean) message.number(4, tag.value.as_boolean() ? 1 : 0);
    if (tag.type == TagType::integer) {
      message.number(5, static_cast<uint64_t>(tag.value.as_integer()));
    }
    if (tag.type == TagType::real) message.real(6, tag.value.as_real());
    if (tag.type == TagType::bytes) message.text(7, tag.text);
    out.message(field, message);
  }
}

std::string write_proto(const otlp::Span& span, const otlp::Scope& scope,
                        std::string_view process) {
  ProtobufWriter out;
  out.text(1, full_id(span.trace_id, trace_id_bytes));
  out.text(2, full_id(span.span_id, span_id_bytes));
  out.text(3, span.name);
  for (const Reference& reference : references_of(span)) {
    ProtobufWriter message;
    message.text(1, full_id(reference.trace_id, trace_id_bytes));
    message.text(2, full_id(reference.span_id, span_id_bytes));
    message.number(3, reference.follows ? 1 : 0);
    out.message(4, message);
  }
  out.number(5, span.flags & sampled_flag);
  out.message(6, time_message(span.start_time_unix_nano));
  out.message(7, time_message(duration_of(span)));
  write_tags(out, 8, tags_of(span, scope));
  for (const auto& event : span.events) {
    ProtobufWriter message;
    message.message(1, time_message(event.read().time_unix_nano));
    write_tags(message, 2, fields_of(event.read()));
    out.message(9, message);
  }
  if (!process.empty()) out.text(10, process);
  return out.bytes();
}

std::string json_text(std::string_view text) {
  std::string json;
  append_json_string(json, text);
  return json;
}

std::string json_bytes(std::string_view bytes) {
  return fmt::format("\"{}\"", encode_base64(bytes, Base64Alphabet::standard));
}

// Seconds with no, three, six or nine decimals, as protobuf's JSON has them.
std::string json_fraction(uint64_t nanoseconds) {
  if (nanoseconds == 0) return {};
  std::string digits = fmt::format("{:09}", nanoseconds);
  while (digits.ends_with("000")) digits.resize(digits.size() - 3);
  return "." + digits;
}

std::string json_time(uint64_t time) {
  const std::string seconds =
      TimeLayout("2006-01-02T15:04:05")
          .format({.seconds = static_cast<int64_t>(time / second), .nanoseconds = 0});
  return fmt::format("\"{}{}Z\"", seconds, json_fraction(time % second));
}

std::string json_tags(std::string_view member, const std::vector<Tag>& tags) {
  if (tags.empty()) return {};
  std::string json;
  for (const Tag& tag : tags) {
    json += fmt::format("{}{{\"key\":{}", json.empty() ? "" : ",", json_text(tag.key));
    switch (tag.type) {
      case TagType::text:
        if (!tag.text.empty()) json += R"(,"vStr":)" + json_text(tag.text);
        break;
      case TagType::boolean:
        json += R"(,"vType":"BOOL")";
        if (tag.value.as_boolean()) json += R"(,"vBool":true)";
        break;
      case TagType::integer:
        json += fmt::format(R"(,"vType":"INT64","vInt64":"{}")", tag.value.as_integer());
        break;
      case TagType::real:
        json += R"(,"vType":"FLOAT64","vFloat64":)";
        append_json_number(tag.value.as_real(), json);
        break;
      case TagType::bytes:
        json += R"(,"vType":"BINARY","vBinary":)" + json_bytes(tag.text);
        break;
    }
    json += '}';
  }
  return fmt::format(R"(,"{}":[{}])", member, json);
}

std::string write_json(const otlp::Span& span, const otlp::Scope& scope, std::string_view process) {
  std::string json =
      fmt::format(R"({{"traceId":{},"spanId":{},"operationName":{})",
                  json_bytes(full_id(span.trace_id, trace_id_bytes)),
                  json_bytes(full_id(span.span_id, span_id_bytes)), json_text(span.name));
  std::string references;
  for (const Reference& reference : references_of(span)) {
    references += fmt::format(R"({}{{"traceId":{},"spanId":{}{}}})", references.empty() ? "" : ",",
                              json_bytes(full_id(reference.trace_id, trace_id_bytes)),
                              json_bytes(full_id(reference.span_id, span_id_bytes)),
                              reference.follows ? R"(,"refType":"FOLLOWS_FROM")" : "");
  }
  if (!references.empty()) json += fmt::format(R"(,"references":[{}])", references);
  if ((span.flags & sampled_flag) != 0) json += R"(,"flags":1)";
  const uint64_t duration = duration_of(span);
  json += fmt::format(R"(,"startTime":{},"duration":"{}{}s")", json_time(span.start_time_unix_nano),
                      duration / second, json_fraction(duration % second));
  json += json_tags("tags", tags_of(span, scope));
  std::string logs;
  for (const auto& event : span.events) {
    logs += fmt::format(R"({}{{"timestamp":{}{}}})", logs.empty() ? "" : ",",
                        json_time(event.read().time_unix_nano),
                        json_tags("fields", fields_of(event.read())));
  }
  if (!logs.empty()) json += fmt::format(R"(,"logs":[{}])", logs);
  if (!process.empty()) json += fmt::format(R"(,"process":{})", process);
  return json + "}";
}

}  // namespace

std::string jaeger_process(const otlp::Resource& resource, JaegerForm form) {
  std::string service = resource.attributes.empty() ? "OTLPResourceNoServiceName" : "";
  if (const AnyValue* name = resource.attributes.find("service.name")) service = name->to_text();
  std::vector<Tag> tags;
  add_tags(resource.attributes, "service.name", tags);
  if (form == JaegerForm::json)
    return fmt::format(R"({{"serviceName":{}{}}})", json_text(service), json_tags("tags", tags));
  ProtobufWriter out;
  out.text(1, service);
  write_tags(out, 2, tags);
  return out.bytes();
}

std::string jaeger_span(const otlp::Span& span, const otlp::Scope& scope, std::string_view process,
                        JaegerForm form) {
  return (form == JaegerForm::proto ? write_proto : write_json)(span, scope, process);
}

}  // namespace alloy::wire
