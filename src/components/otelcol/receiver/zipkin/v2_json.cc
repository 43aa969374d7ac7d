// Version 2 in JSON: a list of spans.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/receiver/zipkin/internet_address.h"
#include "components/otelcol/receiver/zipkin/v2_span.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_zipkin {
namespace {

Endpoint endpoint_of(const JsonNode& node, Scratch& scratch) {
  return {.service = node["serviceName"].text(),
          .ipv4 = node["ipv4"].text(),
          .ipv6 = keep_ipv6_text(scratch, node["ipv6"].text()),
          .port = node["port"].integer()};
}

Result<> add_span(const JsonNode& node, V2Writer& writer) {
  V2Span span;
  const std::string_view trace_text = node["traceId"].text();
  const std::string_view id_text = node["id"].text();
  const std::string_view parent_text = node["parentId"].text();
  const auto trace = parse_trace_id(trace_text);
  if (!trace || *trace == TraceId())
    return fail(fmt::format("valid traceId required: {}", quote_abridged(trace_text)));
  const auto id = parse_id(id_text);
  if (!id || *id == 0)
    return fail(fmt::format("valid span id required: {}", quote_abridged(id_text)));
  const auto parent = parent_text.empty() ? uint64_t{0} : parse_id(parent_text);
  if (!parent) return fail(fmt::format("invalid parentId: {}", quote_abridged(parent_text)));
  span.trace = *trace;
  span.id = *id;
  span.parent = *parent;
  span.name = node["name"].text();
  span.kind = node["kind"].text();
  const int64_t start = node["timestamp"].integer();
  const int64_t duration = node["duration"].integer();
  if (duration < 0) return fail("valid duration required");
  span.start_ns = start > 0 ? static_cast<uint64_t>(start) * 1000 : 0;
  span.duration_ns = static_cast<uint64_t>(duration) * 1000;
  span.local = endpoint_of(node["localEndpoint"], writer.scratch());
  span.remote = endpoint_of(node["remoteEndpoint"], writer.scratch());
  for (const JsonNode& each : node["annotations"].elements()) {
    span.annotations.push_back(
        writer.scratch(), {.time_ns = static_cast<uint64_t>(each["timestamp"].integer()) * 1000,
                           .value = each["value"].text()});
  }
  for (const auto& [key, value] : node["tags"].members())
    span.tags.push_back(writer.scratch(), {key, value.text()});
  return writer.add(span);
}

}  // namespace

Result<otlp::Part> read_v2_json(std::string_view body, TagTypes tags) {
  TRY(const auto document, JsonDocument::parse(body));
  V2Writer writer(tags);
  for (const JsonNode& span : document.root().elements())
    if (span) TRY(add_span(span, writer));
  TRY(document.check());
  return writer.build();
}

}  // namespace alloy::otelcol::receiver_zipkin
