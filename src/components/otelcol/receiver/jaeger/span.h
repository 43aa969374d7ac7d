// Converts Jaeger's spans to OpenTelemetry, whatever their encoding
// (opentelemetry.io/docs/specs/otel/trace/sdk_exporters/jaeger).
#pragma once

#include <cstdint>

#include "components/otelcol/shared/receiving/span_ids.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::receiver_jaeger {

struct Reference {
  TraceId trace;
  uint64_t span = 0;
  bool is_follower = false;  // FOLLOWS_FROM rather than CHILD_OF.
};

// The ids and references that link a span to others. Its other fields are in an otlp::Span.
struct Relations {
  TraceId trace;
  uint64_t span = 0;
  uint64_t parent = 0;
  otlp::List<Reference> references;
};

// What to do with the tag "w3c.tracestate". Grafana Alloy only converts it for protobuf.
enum class TraceStateTag : uint8_t { stays, becomes_field };

// The only one of Jaeger's flags that OpenTelemetry has.
inline constexpr uint32_t sampled_flag = 1;

// Sets the attribute of a tag. The status of HTTP has two names in the conventions and keeps the
// older one, as in Grafana Alloy.
void put_tag(Scratch& scratch, otlp::Attributes& attributes, std::string_view key,
             const otlp::AnyValue& value);
// Renames the attributes that hold a process's tags according to the conventions.
void translate_process(Scratch& scratch, std::string_view service, otlp::Attributes& attributes);
// Converts an event whose attributes hold Jaeger's log fields.
void translate_event(otlp::SpanEvent& event);
// Converts a span that already has its name, times and flags, and its tags as attributes.
void translate_span(Scratch& scratch, const Relations& relations, TraceStateTag trace_state,
                    otlp::Span& span);

}  // namespace alloy::otelcol::receiver_jaeger
