#include "components/otelcol/exporter/zipkin/zipkin_json.h"

#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/request_budget.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_zipkin {
namespace {

using Tags = std::map<std::string, std::string>;

bool is_id(std::string_view bytes) {
  return bytes.find_first_not_of('\0') != std::string_view::npos;
}

std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

void add_tags(const otlp::Attributes& attributes, Tags& tags) {
  for (const otlp::KeyValue& pair : attributes) tags[std::string(pair.key)] = pair.value.to_text();
}

// The text of a map is its JSON.
std::string attributes_json(otlp::Attributes attributes) {
  return otlp::AnyValue::of(attributes).to_text();
}

// Removes the first of these tags that there is, and returns its value.
std::string take_tag(Tags& tags, std::initializer_list<const char*> names,
                     std::string_view otherwise) {
  for (const char* name : names)
    if (auto tag = tags.extract(name)) return std::move(tag.mapped());
  return std::string(otherwise);
}

// Zipkin has no fields for these, so they become the tags that the Collector's receiver reads.
void add_span_tags(const otlp::Span& span, Tags& tags) {
  add_tags(span.attributes, tags);
  if (!span.trace_state.empty()) tags["w3c.tracestate"] = span.trace_state;
  if (span.kind == 1) tags["span.kind"] = "internal";
  const otlp::Status& status = span.status.read();
  const auto code = static_cast<otlp::StatusCode>(status.code);
  tags.erase("error");  // Zipkin takes any value of it for a failure.
  if (code == otlp::StatusCode::error) tags["error"] = "true";
  if (code != otlp::StatusCode::unset) {
    tags["otel.status_code"] =
        code == otlp::StatusCode::ok ? "STATUS_CODE_OK" : "STATUS_CODE_ERROR";
    if (!status.message.empty()) tags["otel.status_description"] = status.message;
  }
  size_t index = 0;
  for (const auto& lazy : span.links) {
    const otlp::SpanLink& link = lazy.read();
    tags[fmt::format("otlp.link.{}", index++)] =
        fmt::format("{}|{}|{}|{}|{}", to_hex(link.trace_id), to_hex(link.span_id), link.trace_state,
                    attributes_json(link.attributes), link.dropped_attributes_count);
  }
}

std::string annotation_of(const otlp::SpanEvent& event) {
  std::string value(event.name);
  if (!event.attributes.empty() || event.dropped_attributes_count > 0)
    value +=
        fmt::format("|{}|{}", attributes_json(event.attributes), event.dropped_attributes_count);
  return fmt::format(R"({{"timestamp":{},"value":{}}})", event.time_unix_nano / 1000,
                     json_string(value));
}

std::string span_json(const otlp::Span& span, std::string_view service, Tags tags) {
  // The index is OTLP's number of the kind.
  constexpr std::array<std::string_view, 6> kinds = {"",       "",         "SERVER",
                                                     "CLIENT", "PRODUCER", "CONSUMER"};
  std::string out = fmt::format(R"({{"traceId":"{}","id":"{}","name":{})", to_hex(span.trace_id),
                                to_hex(span.span_id), json_string(span.name));
  if (is_id(span.parent_span_id))
    out += fmt::format(R"(,"parentId":"{}")", to_hex(span.parent_span_id));
  if (span.kind < kinds.size() && !kinds[span.kind].empty())
    out += fmt::format(R"(,"kind":"{}")", kinds[span.kind]);
  if (span.start_time_unix_nano > 0)
    out += fmt::format(R"(,"timestamp":{})", span.start_time_unix_nano / 1000);
  // A duration of 0 would mean that it is unknown.
  if (span.start_time_unix_nano > 0 && span.end_time_unix_nano > span.start_time_unix_nano) {
    out += fmt::format(
        R"(,"duration":{})",
        std::max<uint64_t>((span.end_time_unix_nano - span.start_time_unix_nano) / 1000, 1));
  }
  out += fmt::format(R"(,"localEndpoint":{{"serviceName":{}}})", json_string(service));
  add_span_tags(span, tags);
  if (const std::string peer = take_tag(tags, {"service.peer.name", "peer.service"}, "");
      !peer.empty())
    out += fmt::format(R"(,"remoteEndpoint":{{"serviceName":{}}})", json_string(peer));
  std::vector<std::string> parts;
  for (const auto& event : span.events) parts.push_back(annotation_of(event.read()));
  if (!parts.empty()) out += fmt::format(R"(,"annotations":[{}])", fmt::join(parts, ","));
  parts.clear();
  for (const auto& [name, value] : tags)
    parts.push_back(json_string(name) + ":" + json_string(value));
  return out + fmt::format(R"(,"tags":{{{}}}}})", fmt::join(parts, ","));
}

}  // namespace

Result<ZipkinSpans> to_zipkin_json(std::string_view encoded, std::string_view default_service) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> traces(encoded, scratch);
  otlp::RequestBudget budget(encoded.size());
  ZipkinSpans spans{.json = "["};
  for (const auto& resource : traces.read().resources) {
    Tags of_resource;
    add_tags(resource.read().resource.read().attributes, of_resource);
    const std::string service =
        take_tag(of_resource,
                 {"service.name", "faas.name", "k8s.deployment.name", "process.executable.name"},
                 default_service);
    for (const auto& items : resource.read().scopes) {
      if (items.read().items.empty()) continue;
      const otlp::Scope& scope = items.read().scope.read();
      Tags tags = of_resource;
      add_tags(scope.attributes, tags);
      if (!scope.name.empty()) tags["otel.library.name"] = scope.name;
      if (!scope.version.empty()) tags["otel.library.version"] = scope.version;
      for (const auto& span : items.read().items) {
        const std::string json = span_json(span.read(), service, tags);
        if (!budget.add_bytes(json.size())) return std::unexpected(budget.check().error());
        if (is_id(span.read().trace_id) && is_id(span.read().span_id)) {
          spans.json.append(spans.json.size() > 1 ? "," : "").append(json);
        } else {
          ++spans.without_id;
        }
      }
    }
  }
  spans.json += ']';
  return spans;
}

}  // namespace alloy::otelcol::exporter_zipkin
