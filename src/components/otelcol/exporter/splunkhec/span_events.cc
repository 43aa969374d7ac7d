// Spans as Splunk's events.

#include <fmt/format.h>

#include "components/otelcol/exporter/splunkhec/fields.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/span_enums.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_splunkhec {
namespace {

std::string hex_text(std::string_view bytes) { return '"' + to_hex(bytes) + '"'; }

// Returns the JSON member "attributes" with a trailing comma, or "" if there are none.
std::string attributes_member(const otlp::Attributes& attributes) {
  if (attributes.empty()) return {};
  return R"("attributes":)" +
         json_of(otlp::AnyValue::of(const_cast<otlp::Attributes&>(attributes))) + ",";
}

std::string events_of(const otlp::Span& span) {
  std::string json;
  for (const auto& each : span.events) {
    const otlp::SpanEvent& event = each.read();
    json += fmt::format(R"({}{{{}"name":{},"timestamp":{}}})", json.empty() ? "" : ",",
                        attributes_member(event.attributes), json_text(event.name),
                        event.time_unix_nano);
  }
  return json.empty() ? json : fmt::format(R"(,"events":[{}])", json);
}

std::string links_of(const otlp::Span& span) {
  std::string json;
  for (const auto& each : span.links) {
    const otlp::SpanLink& link = each.read();
    json +=
        fmt::format(R"({}{{{}"trace_id":{},"span_id":{},"trace_state":{}}})",
                    json.empty() ? "" : ",", attributes_member(link.attributes),
                    hex_text(link.trace_id), hex_text(link.span_id), json_text(link.trace_state));
  }
  return json.empty() ? json : fmt::format(R"(,"links":[{}])", json);
}

std::string span_json(const otlp::Span& span) {
  const otlp::Status& status = span.status.read();
  return fmt::format(R"({{"trace_id":{},"span_id":{},"parent_span_id":{},"name":{},{})"
                     R"("end_time":{},"kind":"{}","status":{{"message":{},"code":"{}"}},)"
                     R"("start_time":{}{}{}}})",
                     hex_text(span.trace_id), hex_text(span.span_id), hex_text(span.parent_span_id),
                     json_text(span.name), attributes_member(span.attributes),
                     span.end_time_unix_nano, otlp::span_kind_enum_name(span.kind),
                     json_text(status.message), otlp::status_code_enum_name(status.code),
                     span.start_time_unix_nano, events_of(span), links_of(span));
}

}  // namespace

void add_span_events(std::string_view encoded, const EventSettings& settings,
                     OutputList<HecEvent>& out) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> spans(encoded, scratch);
  for (const auto& resource : spans.read().resources) {
    Fields fields;
    Origin origin(settings, out.budget());
    origin.take(resource.read().resource.read().attributes, Origin::Values::texts, fields);
    for (const auto& scope : resource.read().scopes) {
      for (const auto& span : scope.read().items) {
        const bool fits = out.add(
            {.json = origin.event(span.read().start_time_unix_nano, span_json(span.read()), fields),
             .token = origin.token(),
             .items = 1});
        if (!fits) return;
      }
    }
  }
}

}  // namespace alloy::otelcol::exporter_splunkhec
