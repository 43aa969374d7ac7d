#include "components/otelcol/exporter/jaeger/post_spans.h"

#include <array>

#include "base/protobuf.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::exporter_jaeger {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

constexpr size_t trace_id_bytes = 16;
constexpr size_t span_id_bytes = 8;
enum class ReferenceType : uint8_t { child_of = 0, follows_from = 1 };

// A KeyValue has the type in field 2, and the value in the field whose number is 3 more.
ProtobufWriter tag_of(std::string_view key, const AnyValue& value) {
  ProtobufWriter tag;
  tag.text(1, key);
  if (value.is(AnyKind::boolean)) {
    tag.number(2, 1);
    tag.number(4, value.as_boolean() ? 1 : 0);
  } else if (value.is(AnyKind::integer)) {
    tag.number(2, 2);
    tag.number(5, static_cast<uint64_t>(value.as_integer()));
  } else if (value.is(AnyKind::real)) {
    tag.number(2, 3);
    tag.real(6, value.as_real());
  } else if (value.is(AnyKind::bytes)) {
    tag.number(2, 4);
    tag.text(7, value.as_bytes());
  } else {
    tag.text(3, value.to_text());
  }
  return tag;
}

// A Timestamp and a Duration have the same fields.
ProtobufWriter time_of(uint64_t nanoseconds) {
  ProtobufWriter time;
  time.number(1, nanoseconds / 1'000'000'000);
  time.number(2, nanoseconds % 1'000'000'000);
  return time;
}

// Jaeger refuses the whole request for an id of another length, such as a missing one.
std::string full_id(std::string_view id, size_t bytes) {
  return id.size() == bytes ? std::string(id) : std::string(bytes, '\0');
}

ProtobufWriter reference_to(std::string_view trace, std::string_view span, ReferenceType type) {
  ProtobufWriter reference;
  reference.text(1, full_id(trace, trace_id_bytes));
  reference.text(2, full_id(span, span_id_bytes));
  reference.number(3, static_cast<uint64_t>(type));
  return reference;
}

// The parent comes first. A link to it only says how they are related.
void write_references(const otlp::Span& span, ProtobufWriter& out) {
  const bool has_parent = span.parent_span_id.find_first_not_of('\0') != std::string_view::npos;
  ReferenceType of_parent = ReferenceType::child_of;
  std::vector<ProtobufWriter> others;
  for (const auto& lazy : span.links) {
    const otlp::SpanLink& link = lazy.read();
    const AnyValue* said = link.attributes.find("opentracing.ref_type");
    const ReferenceType type = said != nullptr && *said == AnyValue::text("child_of")
                                   ? ReferenceType::child_of
                                   : ReferenceType::follows_from;
    if (has_parent && link.trace_id == span.trace_id && link.span_id == span.parent_span_id) {
      of_parent = type;
    } else {
      others.push_back(reference_to(link.trace_id, link.span_id, type));
    }
  }
  if (has_parent) out.message(4, reference_to(span.trace_id, span.parent_span_id, of_parent));
  for (const ProtobufWriter& reference : others) out.message(4, reference);
}

// Jaeger lacks some fields of a span, so they become the tags that its user interface knows.
void write_tags(const otlp::Span& span, const otlp::Scope& scope, ProtobufWriter& out) {
  const auto add = [&](std::string_view key, std::string_view text) {
    if (!text.empty()) out.message(8, tag_of(key, AnyValue::text(text)));
  };
  add("otel.scope.name", scope.name);
  add("otel.scope.version", scope.version);
  for (const otlp::KeyValue& pair : span.attributes) out.message(8, tag_of(pair.key, pair.value));
  constexpr std::array<std::string_view, 6> kinds = {"",       "internal", "server",
                                                     "client", "producer", "consumer"};
  if (span.kind < kinds.size()) add("span.kind", kinds[span.kind]);
  const auto code = static_cast<otlp::StatusCode>(span.status.read().code);
  if (code == otlp::StatusCode::ok) add("otel.status_code", "OK");
  if (code == otlp::StatusCode::error) {
    add("otel.status_code", "ERROR");
    out.message(8, tag_of("error", AnyValue::boolean(true)));
  }
  add("otel.status_description", span.status.read().message);
  add("w3c.tracestate", span.trace_state);
}

ProtobufWriter log_of(const otlp::SpanEvent& event) {
  ProtobufWriter log;
  log.message(1, time_of(event.time_unix_nano));
  if (!event.name.empty() && event.attributes.find("event") == nullptr)
    log.message(2, tag_of("event", AnyValue::text(event.name)));
  for (const otlp::KeyValue& pair : event.attributes) log.message(2, tag_of(pair.key, pair.value));
  return log;
}

ProtobufWriter span_of(const otlp::Span& span, const otlp::Scope& scope) {
  constexpr uint32_t sampled_flag = 1;
  const uint64_t start = span.start_time_unix_nano;
  ProtobufWriter out;
  out.text(1, full_id(span.trace_id, trace_id_bytes));
  out.text(2, full_id(span.span_id, span_id_bytes));
  out.text(3, span.name);
  write_references(span, out);
  out.number(5, span.flags & sampled_flag);
  out.message(6, time_of(start));
  out.message(7, time_of(std::max(span.end_time_unix_nano, start) - start));
  write_tags(span, scope, out);
  for (const auto& event : span.events) out.message(9, log_of(event.read()));
  return out;
}

ProtobufWriter process_of(const otlp::Resource& resource) {
  ProtobufWriter process;
  const AnyValue* service = resource.attributes.find("service.name");
  if (service != nullptr) process.text(1, service->to_text());
  if (resource.attributes.empty()) process.text(1, "OTLPResourceNoServiceName");
  for (const otlp::KeyValue& pair : resource.attributes)
    if (pair.key != "service.name") process.message(2, tag_of(pair.key, pair.value));
  return process;
}

}  // namespace

std::vector<otlp::Part> to_post_spans(std::string_view encoded, OutputBudget& budget) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> traces(encoded, scratch);
  std::vector<otlp::Part> requests;
  for (const auto& resource : traces.read().resources) {
    OutputText batch(budget);
    const auto add = [&](uint32_t field, const ProtobufWriter& message) {
      ProtobufWriter whole;
      whole.message(field, message);
      return batch.add(whole.bytes());
    };
    size_t count = 0;
    for (const auto& scope : resource.read().scopes) {
      for (const auto& span : scope.read().items)
        if (!add(1, span_of(span.read(), scope.read().scope.read()))) return {};
      count += scope.read().items.size();
    }
    if (count == 0) continue;
    if (!add(2, process_of(resource.read().resource.read()))) return {};
    ProtobufWriter request;
    request.text(1, batch.take());
    requests.push_back({request.bytes(), count});
  }
  return requests;
}

}  // namespace alloy::otelcol::exporter_jaeger
