#include "components/otelcol/exporter/kafka/zipkin_spans.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <map>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "signals/otlp/any_value_json.h"
#include "signals/otlp/messages.h"
#include "text/hex.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

using Tags = std::map<std::string, std::string, std::less<>>;

constexpr std::string_view no_service = "OTLPResourceNoServiceName";
constexpr uint64_t microsecond = 1000;

struct Endpoint {
  std::string service;
  std::string address;  // As bytes: 4, 16 or none.
  uint16_t port = 0;
};

struct Annotation {
  uint64_t microseconds = 0;
  std::string value;
};

struct ZipkinSpan {
  std::string_view trace_id;  // Bytes
  std::string_view id;
  std::string_view parent_id;
  std::string name;
  uint32_t kind = 0;  // Zipkin's number for the kind.
  uint64_t microseconds = 0;
  uint64_t duration = 0;
  std::optional<Endpoint> local;
  std::optional<Endpoint> remote;
  std::vector<Annotation> annotations;
  Tags tags;
};

std::string json_of(const otlp::Attributes& attributes) {
  std::string json;
  append_json(otlp::AnyValue::of(const_cast<otlp::Attributes&>(attributes)), json);
  return json;
}

std::optional<std::string> take(Tags& tags, std::string_view name) {
  const auto found = tags.find(name);
  if (found == tags.end()) return std::nullopt;
  std::string value = std::move(found->second);
  tags.erase(found);
  return value;
}

// The name of the service, and in the tags what else the resource says.
std::string service_of(Tags& tags) {
  if (tags.empty()) return std::string(no_service);
  if (auto name = take(tags, "service.name")) return *name;
  for (const char* source : {"faas.name", "k8s.deployment.name", "process.executable.name"}) {
    if (auto name = take(tags, source)) {
      tags["otlp.service.name.source"] = source;
      return *name;
    }
  }
  return std::string(no_service);
}

std::string address_bytes(const std::string& text) {
  std::array<char, 16> bytes = {};
  if (inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return {bytes.data(), 4};
  if (inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return {bytes.data(), 16};
  return {};
}

std::optional<Endpoint> endpoint_of(Tags& tags, std::string service, std::string_view side) {
  Endpoint endpoint{.service = std::move(service)};
  if (const auto address = take(tags, fmt::format("net.{}.ip", side))) {
    endpoint.address = address_bytes(*address);
  }
  if (const auto port = take(tags, fmt::format("net.{}.port", side))) {
    endpoint.port = static_cast<uint16_t>(parse_integer(*port).value_or(0));
  }
  if (endpoint.service.empty() && endpoint.address.empty()) return std::nullopt;
  return endpoint;
}

void add_status(const otlp::Status& status, Tags& tags) {
  constexpr std::array<std::string_view, 3> names = {"", "STATUS_CODE_OK", "STATUS_CODE_ERROR"};
  // Zipkin takes any span with this tag for failed.
  tags.erase("error");
  if (status.code == 0 || status.code >= names.size()) return;
  if (status.code == static_cast<uint32_t>(otlp::StatusCode::error)) tags["error"] = "true";
  tags["otel.status_code"] = names[status.code];
  if (!status.message.empty()) tags["otel.status_description"] = status.message;
}

Annotation annotation_of(const otlp::SpanEvent& event) {
  const bool is_plain = event.attributes.empty() && event.dropped_attributes_count == 0;
  return {event.time_unix_nano / microsecond,
          is_plain ? std::string(event.name)
                   : fmt::format("{}|{}|{}", event.name, json_of(event.attributes),
                                 event.dropped_attributes_count)};
}

Result<ZipkinSpan> convert(const otlp::Span& span, const std::string& service, Tags tags) {
  if (span.trace_id.empty()) return fail("TraceID is invalid", ErrorKind::invalid);
  if (span.span_id.empty()) return fail("SpanID is invalid", ErrorKind::invalid);
  // Zipkin doesn't have INTERNAL and unknown kinds.
  constexpr std::array<uint32_t, 6> kinds = {0, 0, 2, 1, 3, 4};
  constexpr uint32_t internal = 1;
  ZipkinSpan made{.trace_id = span.trace_id,
                  .id = span.span_id,
                  .parent_id = span.parent_span_id,
                  .name = std::string(span.name),
                  .kind = span.kind < kinds.size() ? kinds[span.kind] : 0,
                  .microseconds = (span.start_time_unix_nano + microsecond / 2) / microsecond};
  for (char& c : made.name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (span.end_time_unix_nano > span.start_time_unix_nano) {
    const uint64_t duration = span.end_time_unix_nano - span.start_time_unix_nano;
    made.duration = std::max<uint64_t>(1, (duration + microsecond / 2) / microsecond);
  }
  for (const otlp::KeyValue& pair : span.attributes) {
    tags[std::string(pair.key)] = pair.value.to_text();
  }
  if (!span.trace_state.empty()) tags["w3c.tracestate"] = span.trace_state;
  if (span.kind == internal) tags["span.kind"] = "internal";
  made.local = endpoint_of(tags, service, "host");
  made.remote = endpoint_of(tags, take(tags, "peer.service").value_or(""), "peer");
  add_status(span.status.read(), tags);
  for (const auto& event : span.events) made.annotations.push_back(annotation_of(event.read()));
  for (uint32_t i = 0; i < span.links.size(); ++i) {
    const otlp::SpanLink& link = span.links[i].read();
    tags[fmt::format("otlp.link.{}", i)] =
        fmt::format("{}|{}|{}|{}|{}", to_hex(link.trace_id), to_hex(link.span_id), link.trace_state,
                    json_of(link.attributes), link.dropped_attributes_count);
  }
  made.tags = std::move(tags);
  return made;
}

void write_endpoint(ProtobufWriter& out, uint32_t field, const std::optional<Endpoint>& endpoint) {
  if (!endpoint) return;
  ProtobufWriter message;
  message.text(1, endpoint->service);
  if (!endpoint->address.empty())
    message.text(endpoint->address.size() == 4 ? 2 : 3, endpoint->address);
  message.number(4, endpoint->port);
  out.message(field, message);
}

std::string write_proto(const ZipkinSpan& span) {
  ProtobufWriter out;
  out.text(1, span.trace_id);
  if (!span.parent_id.empty()) out.text(2, span.parent_id);
  out.text(3, span.id);
  out.number(4, span.kind);
  out.text(5, span.name);
  out.fixed64(6, span.microseconds);
  out.number(7, span.duration);
  write_endpoint(out, 8, span.local);
  write_endpoint(out, 9, span.remote);
  for (const Annotation& annotation : span.annotations) {
    ProtobufWriter message;
    message.fixed64(1, annotation.microseconds);
    message.text(2, annotation.value);
    out.message(10, message);
  }
  for (const auto& [name, value] : span.tags) {
    ProtobufWriter message;
    message.text(1, name);
    message.text(2, value);
    out.message(11, message);
  }
  ProtobufWriter list;
  list.message(1, out);
  return list.bytes();
}

std::string json_literal(std::string_view text) {
  std::string json;
  append_json_string(json, text);
  return json;
}

std::string json_endpoint(std::string_view member, const std::optional<Endpoint>& endpoint) {
  if (!endpoint) return {};
  std::string json;
  const auto add = [&](std::string_view name, const std::string& value) {
    json += fmt::format(R"({}"{}":{})", json.empty() ? "" : ",", name, value);
  };
  if (!endpoint->service.empty()) add("serviceName", json_literal(endpoint->service));
  if (!endpoint->address.empty()) {
    const bool is_v4 = endpoint->address.size() == 4;
    std::array<char, INET6_ADDRSTRLEN> text = {};
    inet_ntop(is_v4 ? AF_INET : AF_INET6, endpoint->address.data(), text.data(), text.size());
    add(is_v4 ? "ipv4" : "ipv6", json_literal(text.data()));
  }
  if (endpoint->port != 0) add("port", std::to_string(endpoint->port));
  return fmt::format(R"(,"{}":{{{}}})", member, json);
}

std::string write_json(const ZipkinSpan& span) {
  constexpr std::array<std::string_view, 5> kinds = {"", "CLIENT", "SERVER", "PRODUCER",
                                                     "CONSUMER"};
  std::string trace_id = to_hex(span.trace_id);
  // Zipkin's ids of 64 bits stay what they were.
  if (trace_id.starts_with("0000000000000000")) trace_id.erase(0, 16);
  std::string json = fmt::format(R"({{"traceId":"{}","id":"{}")", trace_id, to_hex(span.id));
  if (!span.parent_id.empty()) json += fmt::format(R"(,"parentId":"{}")", to_hex(span.parent_id));
  if (!span.name.empty()) json += R"(,"name":)" + json_literal(span.name);
  if (span.kind != 0) json += fmt::format(R"(,"kind":"{}")", kinds[span.kind]);
  if (span.microseconds != 0) json += fmt::format(R"(,"timestamp":{})", span.microseconds);
  if (span.duration != 0) json += fmt::format(R"(,"duration":{})", span.duration);
  json += json_endpoint("localEndpoint", span.local) + json_endpoint("remoteEndpoint", span.remote);
  std::string annotations;
  for (const Annotation& annotation : span.annotations) {
    annotations += fmt::format(R"({}{{"timestamp":{},"value":{}}})", annotations.empty() ? "" : ",",
                               annotation.microseconds, json_literal(annotation.value));
  }
  if (!annotations.empty()) json += fmt::format(R"(,"annotations":[{}])", annotations);
  std::string tags;
  for (const auto& [name, value] : span.tags) {
    tags +=
        fmt::format("{}{}:{}", tags.empty() ? "" : ",", json_literal(name), json_literal(value));
  }
  if (!tags.empty()) json += fmt::format(R"(,"tags":{{{}}})", tags);
  return json + "}";
}

}  // namespace

Result<std::string> zipkin_spans_of(std::string_view traces, ZipkinForm form,
                                    OutputBudget& budget) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> telemetry(traces, scratch);
  OutputText spans(budget);
  for (const auto& resource : telemetry.read().resources) {
    Tags resource_tags;
    for (const otlp::KeyValue& pair : resource.read().resource.read().attributes) {
      resource_tags[std::string(pair.key)] = pair.value.to_text();
    }
    const std::string service = service_of(resource_tags);
    for (const auto& scope : resource.read().scopes) {
      if (scope.read().items.empty()) continue;
      const otlp::Scope& library = scope.read().scope.read();
      Tags tags = resource_tags;
      if (!library.name.empty()) tags["otel.library.name"] = library.name;
      if (!library.version.empty()) tags["otel.library.version"] = library.version;
      for (const auto& span : scope.read().items) {
        TRY(const ZipkinSpan converted, convert(span.read(), service, tags));
        const std::string one = form == ZipkinForm::proto
                                    ? write_proto(converted)
                                    : (spans.empty() ? "[" : ",") + write_json(converted);
        if (!spans.add(one)) return std::string();
      }
    }
  }
  if (form == ZipkinForm::json && !spans.add(spans.empty() ? "[]" : "]")) return std::string();
  return spans.take();
}

}  // namespace alloy::otelcol::exporter_kafka
