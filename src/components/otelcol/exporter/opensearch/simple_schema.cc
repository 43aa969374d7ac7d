#include "components/otelcol/exporter/opensearch/simple_schema.h"

#include <deque>

#include "components/otelcol/shared/bulk/document_writer.h"

namespace alloy::otelcol::exporter_opensearch {
namespace {

uint64_t nanoseconds_of(WallTime time) {
  return static_cast<uint64_t>(std::chrono::nanoseconds(time.time_since_epoch()).count());
}

void write_attributes(const otlp::Attributes& attributes, std::string_view type,
                      const DataStream& stream, DocumentWriter& out) {
  std::vector<otlp::KeyValue> others(attributes.begin(), attributes.end());
  std::erase_if(others, [](const otlp::KeyValue& pair) { return pair.key == "data_stream"; });
  out.begin_object("attributes");
  out.members(others);
  out.begin_object("data_stream");
  out.text("dataset", stream.dataset);
  out.text("namespace", stream.name_space);
  out.text("type", type);
  out.end();
  out.end();
}

// The schema only allows strings as values of resource attributes.
void write_resource(const otlp::Resource& resource, DocumentWriter& out) {
  std::deque<std::string> texts;
  std::vector<otlp::KeyValue> attributes(resource.attributes.begin(), resource.attributes.end());
  for (otlp::KeyValue& pair : attributes) {
    if (!pair.value.is(otlp::AnyKind::text))
      pair.value = otlp::AnyValue::text(texts.emplace_back(pair.value.to_text()));
  }
  out.optional_attributes("resource", attributes);
}

void write_events(const otlp::Span& span, WallTime now, DocumentWriter& out) {
  if (span.events.empty()) return;
  out.begin_list("events");
  for (const auto& lazy : span.events) {
    const otlp::SpanEvent& event = lazy.read();
    out.begin_object();
    out.attributes("attributes", event.attributes.span());
    out.number("droppedAttributesCount", event.dropped_attributes_count);
    out.text("name", event.name);
    if (event.time_unix_nano == 0) {
      out.time("observedTimestamp", nanoseconds_of(now));
    } else {
      out.time("@timestamp", event.time_unix_nano);
    }
    out.end();
  }
  out.end();
}

void write_links(const otlp::Span& span, DocumentWriter& out) {
  if (span.links.empty()) return;
  out.begin_list("links");
  for (const auto& lazy : span.links) {
    const otlp::SpanLink& link = lazy.read();
    out.begin_object();
    out.optional_attributes("attributes", link.attributes.span());
    out.optional_text("spanId", id_text(link.span_id));
    out.optional_text("traceId", id_text(link.trace_id));
    out.optional_text("traceState", link.trace_state);
    out.optional_number("droppedAttributesCount", link.dropped_attributes_count);
    out.end();
  }
  out.end();
}

}  // namespace

std::string log_document(const ItemOrigin& origin, const otlp::LogRecord& record,
                         const DataStream& stream) {
  const uint64_t observed = record.observed_time_unix_nano == 0 ? nanoseconds_of(origin.now)
                                                                : record.observed_time_unix_nano;
  DocumentWriter out(DocumentWriter::Bytes::base64);
  out.time("@timestamp", record.time_unix_nano == 0 ? observed : record.time_unix_nano);
  out.time("observedTimestamp", observed);
  out.text("body", record.body.to_text());
  out.optional_text("eventName", record.event_name);
  out.begin_object("severity");
  out.optional_text("text", record.severity_text);
  out.optional_number("number", record.severity_number);
  out.end();
  out.optional_text("traceId", id_text(record.trace_id));
  out.optional_text("spanId", id_text(record.span_id));
  write_attributes(record.attributes, "record", stream, out);
  write_resource(origin.resource, out);
  out.optional_text("schemaUrl", origin.scope_schema_url);
  out.begin_object("instrumentationScope");
  out.optional_text("name", origin.scope.name);
  out.optional_text("version", origin.scope.version);
  out.optional_text("schemaUrl", origin.scope_schema_url);
  out.optional_attributes("attributes", origin.scope.attributes.span());
  return std::move(out).finish();
}

std::string span_document(const ItemOrigin& origin, const otlp::Span& span,
                          const DataStream& stream) {
  DocumentWriter out(DocumentWriter::Bytes::base64);
  out.time("@timestamp", span.start_time_unix_nano);
  out.time("startTime", span.start_time_unix_nano);
  out.time("endTime", span.end_time_unix_nano);
  out.text("traceId", id_text(span.trace_id));
  out.text("spanId", id_text(span.span_id));
  out.text("parentSpanId", id_text(span.parent_span_id));
  out.text("traceState", span.trace_state);
  out.text("name", span.name);
  out.text("kind", span_kind_name(span.kind));
  out.begin_object("status");
  out.text("code", status_code_name(span.status.read().code));
  out.text("message", span.status.read().message);
  out.end();
  write_attributes(span.attributes, "span", stream, out);
  write_events(span, origin.now, out);
  write_links(span, out);
  out.number("droppedAttributesCount", span.dropped_attributes_count);
  out.number("droppedEventsCount", span.dropped_events_count);
  out.number("droppedLinksCount", span.dropped_links_count);
  write_resource(origin.resource, out);
  out.begin_object("instrumentationScope");
  out.text("name", origin.scope.name);
  out.text("version", origin.scope.version);
  out.text("schemaUrl", origin.scope_schema_url);
  out.optional_attributes("attributes", origin.scope.attributes.span());
  out.number("droppedAttributesCount", origin.scope.dropped_attributes_count);
  return std::move(out).finish();
}

}  // namespace alloy::otelcol::exporter_opensearch
