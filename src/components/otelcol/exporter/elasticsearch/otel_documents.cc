// Writes the documents of the mapping mode "otel".
#include <algorithm>
#include <map>

#include "base/contains.h"
#include "components/otelcol/exporter/elasticsearch/documents.h"
#include "components/otelcol/shared/bulk/document_writer.h"

namespace alloy::otelcol::exporter_elasticsearch {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

// These attributes are instructions for the exporter.
constexpr std::string_view instructions[] = {
    "data_stream.type",     "data_stream.dataset",          "data_stream.namespace",
    "elasticsearch.index",  "elasticsearch.document_id",    "elasticsearch.mapping.hints",
    "elastic.mapping.mode", "elasticsearch.ingest_pipeline"};

// Elasticsearch takes a place as [longitude, latitude] in the field "geo.location".
void join_places(std::vector<otlp::KeyValue>& attributes, Scratch& scratch) {
  std::map<std::string_view, std::array<const otlp::KeyValue*, 2>> geo_points;
  const auto geo_point_of = [](const otlp::KeyValue& pair) -> std::string_view {
    if (!pair.value.is(AnyKind::real) ||
        !(pair.key.ends_with(".lon") || pair.key.ends_with(".lat")))
      return {};
    const std::string_view name = pair.key.substr(0, pair.key.rfind('.'));
    return name == "geo.location" || name.ends_with(".geo.location") ? name : std::string_view();
  };
  for (const otlp::KeyValue& pair : attributes)
    if (!geo_point_of(pair).empty())
      geo_points[geo_point_of(pair)][pair.key.ends_with(".lat") ? 1 : 0] = &pair;
  std::erase_if(geo_points, [](const auto& point) { return contains(point.second, nullptr); });
  std::vector<otlp::KeyValue> joined;
  for (const auto& [name, parts] : geo_points) {
    joined.push_back({name, AnyValue::array(scratch)});
    for (const otlp::KeyValue* part : parts)
      joined.back().value.as_array().push_back(scratch, part->value);
  }
  std::erase_if(attributes,
                [&](const auto& pair) { return geo_points.contains(geo_point_of(pair)); });
  attributes.insert(attributes.end(), joined.begin(), joined.end());
}

// The pairs in `first` take precedence over attributes with the same key.
void write_attributes(const otlp::Attributes& all, uint32_t dropped, DocumentWriter& out,
                      std::vector<otlp::KeyValue> first = {}) {
  for (const otlp::KeyValue& pair : all)
    if (!contains(instructions, pair.key)) first.push_back(pair);
  Scratch scratch(256);
  join_places(first, scratch);
  out.optional_attributes("attributes", first);
  out.optional_number("dropped_attributes_count", dropped);
}

DocumentWriter begin_document(uint64_t time, const ItemOrigin& origin,
                              const Destination& destination) {
  DocumentWriter out(DocumentWriter::Bytes::hex);
  out.time("@timestamp", time);
  if (!destination.type.empty()) {
    out.begin_object("data_stream");
    out.text("type", destination.type);
    out.text("dataset", destination.dataset);
    out.text("namespace", destination.name_space);
    out.end();
  }
  out.begin_object("resource");
  out.optional_text("schema_url", origin.resource_schema_url);
  write_attributes(origin.resource.attributes, origin.resource.dropped_attributes_count, out);
  out.end();
  out.begin_object("scope");
  out.optional_text("schema_url", origin.scope_schema_url);
  out.optional_text("name", origin.scope.name);
  out.optional_text("version", origin.scope.version);
  write_attributes(origin.scope.attributes, origin.scope.dropped_attributes_count, out);
  out.end();
  return out;
}

template <class Item>
void write_ids(const Item& item, DocumentWriter& out) {
  out.optional_text("trace_id", id_text(item.trace_id));
  out.optional_text("span_id", id_text(item.span_id));
}

void write_body(const AnyValue& body, DocumentWriter& out) {
  if (body.is(AnyKind::none)) return;
  out.begin_object("body");
  const auto is_map = [](const AnyValue& value) { return value.is(AnyKind::map); };
  if (!is_map(body) && !body.is(AnyKind::array)) {
    out.value("text", body);
  } else if (is_map(body) || std::ranges::all_of(body.as_array(), is_map)) {
    out.value("structured", body);
  } else {
    // The field "structured" only takes objects, so other values are wrapped in one.
    out.begin_object("structured");
    out.value("value", body);
    out.end();
  }
  out.end();
}

}  // namespace

std::string otel_document(const ItemOrigin& origin, const otlp::LogRecord& record,
                          const Destination& destination) {
  const uint64_t observed = record.observed_time_unix_nano;
  DocumentWriter out = begin_document(record.time_unix_nano == 0 ? observed : record.time_unix_nano,
                                      origin, destination);
  out.time("observed_timestamp", observed);
  out.optional_text("severity_text", record.severity_text);
  out.optional_number("severity_number", record.severity_number);
  write_ids(record, out);
  write_attributes(record.attributes, record.dropped_attributes_count, out);
  const AnyValue* name = record.attributes.find("event.name");
  const bool takes_name = record.event_name.empty() && name != nullptr && name->is(AnyKind::text);
  out.optional_text("event_name", takes_name ? name->as_text() : record.event_name);
  write_body(record.body, out);
  return std::move(out).finish();
}

std::string otel_document(const ItemOrigin& origin, const otlp::Span& span,
                          const Destination& destination) {
  const uint64_t start = span.start_time_unix_nano;
  DocumentWriter out = begin_document(start, origin, destination);
  write_ids(span, out);
  out.optional_text("trace_state", span.trace_state);
  out.optional_text("parent_span_id", id_text(span.parent_span_id));
  out.optional_text("name", span.name);
  out.text("kind", span_kind_name(span.kind));
  out.number("duration", std::max(span.end_time_unix_nano, start) - start);
  write_attributes(span.attributes, span.dropped_attributes_count, out);
  out.optional_number("dropped_events_count", span.dropped_events_count);
  out.begin_list("links");
  for (const auto& link : span.links) {
    out.begin_object();
    write_ids(link.read(), out);
    out.optional_text("trace_state", link.read().trace_state);
    write_attributes(link.read().attributes, link.read().dropped_attributes_count, out);
    out.end();
  }
  out.end();
  out.optional_number("dropped_links_count", span.dropped_links_count);
  out.begin_object("status");
  out.optional_text("message", span.status.read().message);
  out.text("code", status_code_name(span.status.read().code));
  return std::move(out).finish();
}

std::string otel_document(const ItemOrigin& origin, const otlp::Span& span,
                          const otlp::SpanEvent& event, const Destination& destination) {
  DocumentWriter out = begin_document(event.time_unix_nano, origin, destination);
  write_ids(span, out);
  out.optional_text("event_name", event.name);
  std::vector<otlp::KeyValue> name;
  if (!event.name.empty()) name.push_back({"event.name", AnyValue::text(event.name)});
  write_attributes(event.attributes, event.dropped_attributes_count, out, std::move(name));
  return std::move(out).finish();
}

}  // namespace alloy::otelcol::exporter_elasticsearch
