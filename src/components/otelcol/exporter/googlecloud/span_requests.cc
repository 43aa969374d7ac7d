// Spans for Cloud Trace
// (cloud.google.com/trace/docs/reference/v2/rpc/google.devtools.cloudtrace.v2).
#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>

#include "base/formats/cut_at_character.h"
#include "base/formats/time_message.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/exporter/googlecloud/requests.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

// The API's limits for a span.
constexpr size_t attributes_max = 32;
constexpr size_t links_max = 128;
constexpr size_t attribute_name_bytes_max = 128;
constexpr size_t attribute_value_bytes_max = 256;
constexpr size_t display_name_bytes_max = 128;
constexpr size_t event_name_bytes_max = 256;
constexpr size_t spans_of_request_max = 25'000;

// Encodes a text as Cloud Trace's TruncatableString.
ProtobufWriter text_message(std::string_view text, size_t bytes_max) {
  const std::string valid = valid_utf8(text);
  const std::string_view kept = cut_at_character(valid, bytes_max);
  ProtobufWriter message;
  message.text(1, kept);
  message.number(2, valid.size() - kept.size());
  return message;
}

// Returns the name that Cloud Trace uses for a well-known attribute.
std::string_view usual_name(std::string_view attribute) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 13> names = {
      {{"http.method", "/http/method"},
       {"http.url", "/http/url"},
       {"http.target", "/http/path"},
       {"http.host", "/http/host"},
       {"http.status_code", "/http/status_code"},
       {"http.user_agent", "/http/user_agent"},
       {"http.request_content_length", "/http/request/size"},
       {"http.response_content_length", "/http/response/size"},
       {"http.route", "/http/route"},
       {"http.request.method", "/http/method"},
       {"http.response.status_code", "/http/status_code"},
       {"url.full", "/http/url"},
       {"user_agent.original", "/http/user_agent"}}};
  for (const auto& [name, shown] : names) {
    if (name == attribute) return shown;
  }
  return attribute;
}

class SpanWriter {
 public:
  explicit SpanWriter(const std::vector<AttributeMapping>& mappings) : mappings_(mappings) {}

  std::string write(const otlp::Span& span, const otlp::Resource& resource,
                    const otlp::Scope& scope, const std::string& project) const;

 private:
  std::string_view name_of(std::string_view attribute) const {
    if (mappings_.empty()) return usual_name(attribute);
    const auto found = std::ranges::find(mappings_, attribute, &AttributeMapping::key);
    return found == mappings_.end() ? attribute : std::string_view(found->replacement);
  }
  ProtobufWriter attributes_message(std::vector<const otlp::KeyValue*> pairs, size_t dropped) const;

  const std::vector<AttributeMapping>& mappings_;
};

std::string attribute_value(const AnyValue& value) {
  std::string message;
  if (value.is(AnyKind::integer)) {
    protobuf::append_varint_field(message, 2, static_cast<uint64_t>(value.as_integer()));
  } else if (value.is(AnyKind::boolean)) {
    protobuf::append_varint_field(message, 3, value.as_boolean() ? 1 : 0);
  } else {
    protobuf::append_bytes_field(message, 1,
                                 text_message(value.to_text(), attribute_value_bytes_max).bytes());
  }
  return message;
}

// If an attribute name occurs twice, its last value is used.
ProtobufWriter SpanWriter::attributes_message(std::vector<const otlp::KeyValue*> pairs,
                                              size_t dropped) const {
  std::map<std::string, std::string> values;
  for (const otlp::KeyValue* pair : pairs) {
    const std::string name(
        cut_at_character(valid_utf8(name_of(pair->key)), attribute_name_bytes_max));
    if (values.size() == attributes_max && !values.contains(name)) {
      ++dropped;
      continue;
    }
    values[name] = attribute_value(pair->value);
  }
  ProtobufWriter message;
  for (const auto& [name, value] : values) {
    ProtobufWriter entry;
    entry.text(1, name);
    entry.text(2, value);
    message.message(1, entry);
  }
  message.number(2, dropped);
  return message;
}

std::vector<const otlp::KeyValue*> pairs_of(const otlp::Attributes& attributes) {
  std::vector<const otlp::KeyValue*> pairs;
  for (const otlp::KeyValue& pair : attributes) pairs.push_back(&pair);
  return pairs;
}

// google.rpc.Status: UNKNOWN for errors, for OpenTelemetry has no finer codes.
ProtobufWriter status_message(const otlp::Status& status) {
  ProtobufWriter message;
  if (status.code == static_cast<uint32_t>(otlp::StatusCode::error)) {
    message.number(1, 2);
    message.text(2, valid_utf8(status.message));
  }
  return message;
}

std::string SpanWriter::write(const otlp::Span& span, const otlp::Resource& resource,
                              const otlp::Scope& scope, const std::string& project) const {
  ProtobufWriter out;
  const std::string span_id = to_hex(span.span_id);
  out.text(1,
           fmt::format("projects/{}/traces/{}/spans/{}", project, to_hex(span.trace_id), span_id));
  out.text(2, span_id);
  if (!span.parent_span_id.empty()) out.text(3, to_hex(span.parent_span_id));
  out.message(4, text_message(span.name, display_name_bytes_max));
  out.message(5, time_message(span.start_time_unix_nano));
  out.message(6, time_message(std::max(span.end_time_unix_nano, span.start_time_unix_nano)));
  // The attributes of the span itself come first, because there is only space for a few.
  std::vector<const otlp::KeyValue*> pairs = pairs_of(span.attributes);
  const otlp::KeyValue library{"otel.scope.name", AnyValue::text(scope.name)};
  const otlp::KeyValue version{"otel.scope.version", AnyValue::text(scope.version)};
  if (!scope.name.empty()) pairs.push_back(&library);
  if (!scope.version.empty()) pairs.push_back(&version);
  std::vector<std::string_view> own_keys;
  for (const otlp::KeyValue& pair : span.attributes) own_keys.push_back(pair.key);
  std::ranges::sort(own_keys);
  for (const otlp::KeyValue& pair : resource.attributes) {
    if (!std::ranges::binary_search(own_keys, pair.key)) pairs.push_back(&pair);
  }
  out.message(7, attributes_message(std::move(pairs), span.dropped_attributes_count));
  ProtobufWriter events;
  for (const auto& each : span.events) {
    const otlp::SpanEvent& event = each.read();
    ProtobufWriter annotation;
    annotation.message(1, text_message(event.name, event_name_bytes_max));
    annotation.message(
        2, attributes_message(pairs_of(event.attributes), event.dropped_attributes_count));
    ProtobufWriter time_event;
    time_event.message(1, time_message(event.time_unix_nano));
    time_event.message(2, annotation);
    events.message(1, time_event);
  }
  if (!span.events.empty()) out.message(9, events);
  ProtobufWriter links;
  size_t count = 0;
  for (const auto& each : span.links) {
    if (count++ == links_max) break;
    const otlp::SpanLink& link = each.read();
    ProtobufWriter message;
    message.text(1, to_hex(link.trace_id));
    message.text(2, to_hex(link.span_id));
    message.message(4, attributes_message(pairs_of(link.attributes), 0));
    links.message(1, message);
  }
  links.number(2, span.links.size() > links_max ? span.links.size() - links_max : 0);
  if (!span.links.empty()) out.message(10, links);
  out.message(11, status_message(span.status.read()));
  out.number(14, span.kind);
  return out.bytes();
}

}  // namespace

GoogleRequests span_requests(std::string_view encoded, const TraceArguments& arguments,
                             const std::string& usual_project, OutputBudget& budget) {
  const SpanWriter writer(arguments.attribute_mappings);
  std::map<std::string, OutputList<std::string>> by_project;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> spans(encoded, scratch);
  for (const auto& resource_spans : spans.read().resources) {
    const otlp::Resource& resource = resource_spans.read().resource.read();
    const std::string project = project_of(resource, usual_project);
    auto& written = by_project.try_emplace(project, budget).first->second;
    for (const auto& scope_spans : resource_spans.read().scopes) {
      for (const auto& span : scope_spans.read().items) {
        if (!written.add(
                writer.write(span.read(), resource, scope_spans.read().scope.read(), project)))
          return {};
      }
    }
  }
  GoogleRequests made;
  for (auto& [project, written] : by_project) {
    const std::vector<std::string> all = written.take();
    for (size_t begin = 0; begin < all.size(); begin += spans_of_request_max) {
      const size_t end = std::min(all.size(), begin + spans_of_request_max);
      ProtobufWriter message;
      message.text(1, "projects/" + project);
      for (size_t i = begin; i < end; ++i) message.text(2, all[i]);
      made.requests.push_back({"/google.devtools.cloudtrace.v2.TraceService/BatchWriteSpans",
                               project, message.bytes(), end - begin});
    }
  }
  return made;
}

}  // namespace alloy::otelcol::exporter_googlecloud
