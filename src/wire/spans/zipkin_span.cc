#include "wire/spans/zipkin_span.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>

#include <fmt/format.h>

#include "signals/otlp/messages.h"
#include "text/go_strings.h"
#include "text/hex.h"
#include "text/plain_number.h"

namespace alloy::wire {
namespace {

using Tags = std::map<std::string, std::string>;

bool is_id(std::string_view bytes) {
  return bytes.find_first_not_of('\0') != std::string_view::npos;
}

void add_tags(const otlp::Attributes& attributes, Tags& tags) {
  for (const otlp::KeyValue& pair : attributes) tags[std::string(pair.key)] = pair.value.to_text();
}

// The text of a map is its JSON. In events and links, the Collector escapes what HTML reserves.
std::string attributes_json(otlp::Attributes attributes) {
  std::string json = otlp::AnyValue::of(attributes).to_text();
  for (const char c : {'<', '>', '&'})
    json = replace_text(json, {&c, 1}, fmt::format("\\u{:04x}", int{c}), -1);
  return json;
}

// Removes the tag that names the service, and returns its value.
std::string take_service(Tags& tags, std::string_view otherwise) {
  if (auto tag = tags.extract("service.name")) return std::move(tag.mapped());
  for (const char* name : {"faas.name", "k8s.deployment.name", "process.executable.name"}) {
    auto tag = tags.extract(name);
    if (!tag) continue;
    tags["otlp.service.name.source"] = name;
    return std::move(tag.mapped());
  }
  return std::string(otherwise);
}

// Tags that are no IP address or no port stay what they are.
void take_address(Tags& tags, const char* address_name, const char* port_name,
                  ZipkinSpan::Endpoint& endpoint) {
  if (const auto tag = tags.find(address_name); tag != tags.end()) {
    const bool is_ipv6 = tag->second.contains(':');
    std::string bytes(is_ipv6 ? 16 : 4, '\0');
    if (::inet_pton(is_ipv6 ? AF_INET6 : AF_INET, tag->second.c_str(), bytes.data()) == 1) {
      endpoint.address = std::move(bytes);
      tags.erase(tag);
    }
  }
  const auto tag = tags.find(port_name);
  if (tag == tags.end() || endpoint.empty()) return;
  const auto port = parse_plain<uint16_t>(tag->second);
  if (!port) return;
  endpoint.port = *port;
  tags.erase(tag);
}

void take_endpoints(ZipkinSpan& span) {
  auto peer = span.tags.extract("service.peer.name");
  if (!peer) peer = span.tags.extract("peer.service");
  if (peer) span.remote.service = std::move(peer.mapped());
  take_address(span.tags, "network.local.address", "net.host.port", span.local);
  take_address(span.tags, "network.peer.address", "net.peer.port", span.remote);
}

// Zipkin has no fields for these, so they become the tags that the Collector's receiver reads.
void add_span_tags(const otlp::Span& span, Tags& tags) {
  add_tags(span.attributes, tags);
  if (const auto code = tags.find("http.response.status_code"); code != tags.end())
    tags.emplace("http.status_code", code->second);
  if (!span.trace_state.empty()) tags["w3c.tracestate"] = span.trace_state;
  if (span.kind == 1) tags["span.kind"] = "internal";
  const otlp::Status& status = span.status.read();
  const auto code = static_cast<otlp::StatusCode>(status.code);
  tags.erase("error");  // Zipkin treats any value of this tag as a failure.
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

ZipkinSpan::Annotation annotation_of(const otlp::SpanEvent& event) {
  std::string value(event.name);
  if (!event.attributes.empty() || event.dropped_attributes_count > 0)
    value +=
        fmt::format("|{}|{}", attributes_json(event.attributes), event.dropped_attributes_count);
  return {event.time_unix_nano, std::move(value)};
}

ZipkinSpan convert_span(const otlp::Span& span, const std::string& service, const Tags& tags) {
  using enum ZipkinSpan::Kind;
  // The index is OTLP's number of the kind.
  constexpr std::array kinds = {none, none, server, client, producer, consumer};
  ZipkinSpan made{.trace_id = span.trace_id,
                  .parent_id = is_id(span.parent_span_id) ? span.parent_span_id : "",
                  .id = span.span_id,
                  .name = span.name,
                  .kind = span.kind < kinds.size() ? kinds[span.kind] : none,
                  .start = span.start_time_unix_nano,
                  .local = {.service = service},
                  .tags = tags};
  if (span.start_time_unix_nano > 0 && span.end_time_unix_nano > span.start_time_unix_nano)
    made.duration = std::max<uint64_t>(span.end_time_unix_nano - span.start_time_unix_nano, 1000);
  add_span_tags(span, made.tags);
  take_endpoints(made);
  for (const auto& event : span.events) made.annotations.push_back(annotation_of(event.read()));
  return made;
}

Tags tags_of_resource(const otlp::Attributes& attributes) {
  Tags tags;
  add_tags(attributes, tags);
  if (auto id = tags.extract("cloud.resource_id")) tags.emplace("faas.id", std::move(id.mapped()));
  return tags;
}

Tags with_scope(Tags tags, const otlp::Scope& scope) {
  add_tags(scope.attributes, tags);
  if (!scope.name.empty()) tags["otel.library.name"] = scope.name;
  if (!scope.version.empty()) tags["otel.library.version"] = scope.version;
  return tags;
}

}  // namespace

size_t for_each_zipkin_span(std::string_view encoded, std::string_view default_service,
                            const std::function<bool(const ZipkinSpan&)>& take) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> traces(encoded, scratch);
  size_t without_id = 0;
  for (const auto& resource : traces.read().resources) {
    Tags of_resource = tags_of_resource(resource.read().resource.read().attributes);
    const std::string service = take_service(of_resource, default_service);
    for (const auto& scope : resource.read().scopes) {
      if (scope.read().items.empty()) continue;
      const Tags tags = with_scope(of_resource, scope.read().scope.read());
      for (const auto& span : scope.read().items) {
        if (is_id(span.read().trace_id) && is_id(span.read().span_id)) {
          if (!take(convert_span(span.read(), service, tags))) return without_id;
        } else {
          ++without_id;
        }
      }
    }
  }
  return without_id;
}

}  // namespace alloy::wire
