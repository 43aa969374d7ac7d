#include "components/otelcol/receiver/jaeger/span.h"

#include <array>
#include <optional>

#include "components/otelcol/shared/telemetry_builder.h"
#include "net/http/http_message.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_jaeger {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

std::string_view text_of(const AnyValue& value) {
  return value.is(AnyKind::text) ? value.as_text() : std::string_view();
}

// Removes an attribute and returns its text.
std::optional<std::string_view> take_text(Attributes& attributes, std::string_view key) {
  const AnyValue* value = attributes.find(key);
  if (value == nullptr) return std::nullopt;
  const std::string_view text = text_of(*value);
  attributes.remove(key);
  return text;
}

// Returns the span's parent id, or else the id of a span that it refers to in the same trace.
uint64_t parent_of(const Relations& relations) {
  if (relations.parent != 0) return relations.parent;
  uint64_t followed = 0;
  for (const Reference& reference : relations.references) {
    if (reference.trace != relations.trace) continue;
    if (!reference.is_follower) return reference.span;
    if (followed == 0) followed = reference.span;
  }
  return followed;
}

uint32_t kind_of(std::string_view name) {
  constexpr std::array<std::string_view, 6> kinds = {"",       "internal", "server",
                                                     "client", "producer", "consumer"};
  for (size_t i = 1; i < kinds.size(); ++i)
    if (kinds[i] == name) return static_cast<uint32_t>(i);
  return 0;
}

constexpr auto status_ok = static_cast<uint32_t>(otlp::StatusCode::ok);
constexpr auto status_error = static_cast<uint32_t>(otlp::StatusCode::error);
constexpr uint32_t kind_server = 2;
constexpr uint32_t kind_client = 3;

// Follows the conventions for HTTP spans: a client's error is not the server's.
bool is_http_failure(const AnyValue& status, uint32_t kind) {
  const auto number =
      status.is(AnyKind::integer) ? status.as_integer() : parse_plain<int64_t>(text_of(status));
  if (!number) return false;
  const int64_t code = *number;
  if (code >= 400 && code < 500 && (kind == kind_server || kind == kind_client))
    return kind == kind_client;
  return code < 100 || code >= 399;
}

// The tag "error" counts first, then the status that OpenTelemetry wrote, then that of HTTP.
void translate_status(otlp::Span& span) {
  Attributes& attributes = span.attributes;
  std::optional<uint32_t> code;
  std::string_view message;
  const AnyValue* http_message = attributes.find("http.status_message");
  const std::string_view http_text = http_message ? text_of(*http_message) : std::string_view();
  const AnyValue* error = attributes.find("error");
  if (error != nullptr && error->is(AnyKind::boolean) && error->as_boolean()) {
    code = status_error;
    attributes.remove("error");
    message = take_text(attributes, "otel.status_description").value_or(http_text);
  }
  if (const auto written = take_text(attributes, "otel.status_code")) {
    if (!code) {
      code = net::equals_ignoring_case(*written, "OK")      ? status_ok
             : net::equals_ignoring_case(*written, "ERROR") ? status_error
                                                            : 0;
      message = take_text(attributes, "otel.status_description").value_or("");
    }
  } else if (!code) {
    const AnyValue* status = attributes.find("http.status_code");
    if (status != nullptr && is_http_failure(*status, span.kind)) {
      code = status_error;
      message = http_text;
    }
  }
  if (!code || (*code == 0 && message.empty())) return;
  span.status.edit() = {.message = message, .code = *code, .unknown = {}};
}

void translate_links(Scratch& scratch, const Relations& relations, uint64_t parent,
                     otlp::Span& span) {
  for (const Reference& reference : relations.references) {
    if (reference.span == parent && !reference.is_follower) continue;
    auto& link = span.links.push_back(scratch, otlp::Lazy<otlp::SpanLink>::create(scratch)).edit();
    link.trace_id = keep_id(scratch, reference.trace);
    link.span_id = keep_id(scratch, reference.span);
    link.attributes.set(scratch, "opentracing.ref_type",
                        AnyValue::text(reference.is_follower ? "follows_from" : "child_of"));
  }
}

void rename(Scratch& scratch, Attributes& attributes, std::string_view from, std::string_view to) {
  const AnyValue* value = attributes.find(from);
  if (value == nullptr || attributes.find(to) != nullptr) return;
  const AnyValue moved = *value;
  attributes.remove(from);
  put(scratch, attributes, to, moved);
}

}  // namespace

void put_tag(Scratch& scratch, Attributes& attributes, std::string_view key,
             const AnyValue& value) {
  put(scratch, attributes, key == "http.response.status_code" ? "http.status_code" : key, value);
}

void translate_process(Scratch& scratch, std::string_view service, Attributes& attributes) {
  Attributes translated;
  if (!service.empty()) put(scratch, translated, "service.name", AnyValue::text(service));
  for (const otlp::KeyValue& each : attributes) put(scratch, translated, each.key, each.value);
  rename(scratch, translated, "hostname", "host.name");
  if (const AnyValue* version = translated.find("jaeger.version");
      version != nullptr && translated.find("opencensus.exporterversion") == nullptr) {
    const std::string text = "Jaeger-" + std::string(text_of(*version));
    translated.remove("jaeger.version");
    put(scratch, translated, "opencensus.exporterversion",
        AnyValue::text(scratch.keep(std::string_view(text))));
  }
  attributes = translated;
}

void translate_event(otlp::SpanEvent& event) {
  event.name = take_text(event.attributes, "event").value_or("");
}

void translate_span(Scratch& scratch, const Relations& relations, TraceStateTag trace_state,
                    otlp::Span& span) {
  span.trace_id = keep_id(scratch, relations.trace);
  span.span_id = keep_id(scratch, relations.span);
  const uint64_t parent = parent_of(relations);
  if (parent != 0) span.parent_span_id = keep_id(scratch, parent);
  if (const auto kind = take_text(span.attributes, "span.kind")) span.kind = kind_of(*kind);
  translate_status(span);
  if (trace_state == TraceStateTag::becomes_field)
    span.trace_state = take_text(span.attributes, "w3c.tracestate").value_or("");
  translate_links(scratch, relations, parent, span);
}

}  // namespace alloy::otelcol::receiver_jaeger
