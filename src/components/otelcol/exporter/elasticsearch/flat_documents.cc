// Writes the documents of the mapping modes "none" and "raw".
#include <map>

#include <fmt/format.h>

#include "base/ascii.h"
#include "components/otelcol/exporter/elasticsearch/documents.h"
#include "components/otelcol/shared/bulk/document_writer.h"

namespace alloy::otelcol::exporter_elasticsearch {
namespace {

std::string joined_name(std::string_view path, std::string_view key) {
  return path.empty() ? std::string(key) : fmt::format("{}.{}", path, key);
}

// The members of maps are fields of their own. A later field replaces one with the same name.
class FlatFields {
 public:
  explicit FlatFields(OutputBudget& budget) : budget_(budget) {}

  void add(const std::string& name, const otlp::AnyValue& value) {
    if (value.is(otlp::AnyKind::map)) return add_all(name, value.as_map());
    const bool is_empty = value.is(otlp::AnyKind::none) ||
                          (value.is(otlp::AnyKind::array) && value.as_array().empty());
    if (!is_empty) fields_[name] = value;
  }
  void add_all(std::string_view path, const otlp::Attributes& attributes) {
    for (const otlp::KeyValue& pair : attributes) {
      // Each flattened name repeats its parents' path, which is charged to the budget.
      if (!budget_.take(path.size())) return;
      add(joined_name(path, pair.key), pair.value);
    }
  }
  void add_text(const std::string& name, std::string_view text) {
    if (!text.empty()) add(name, otlp::AnyValue::text(scratch_.keep(text)));
  }
  void add_number(const std::string& name, int64_t number) {
    add(name, otlp::AnyValue::integer(number));
  }

  void add_attributes(const otlp::Attributes& attributes, const Destination& destination,
                      Prefixes prefixes) {
    const std::string_view path = prefixes == Prefixes::with ? "Attributes" : "";
    add_all(path, attributes);
    add_text(joined_name(path, "data_stream.type"), destination.type);
    add_text(joined_name(path, "data_stream.dataset"), destination.dataset);
    add_text(joined_name(path, "data_stream.namespace"), destination.name_space);
  }
  void add_origin(const ItemOrigin& origin) {
    add_all("Resource", origin.resource.attributes);
    add("Scope.name", otlp::AnyValue::text(origin.scope.name));
    add("Scope.version", otlp::AnyValue::text(origin.scope.version));
    add_all("Scope", origin.scope.attributes);
  }

  // Elasticsearch takes "a" in "a.b" for an object, so a value at "a" moves to "a.value".
  std::string document() const {
    if (budget_.is_exceeded()) return {};
    std::vector<otlp::KeyValue> members;
    std::vector<otlp::KeyValue> moved;
    Scratch names(256);
    for (const auto& [name, value] : fields_) {
      const std::string inner = name + ".";
      const auto next = fields_.lower_bound(inner);
      if (next != fields_.end() && next->first.starts_with(inner)) {
        moved.push_back({names.keep(std::string_view(inner + "value")), value});
      } else {
        members.push_back({name, value});
      }
    }
    members.insert(members.end(), moved.begin(), moved.end());
    DocumentWriter out(DocumentWriter::Bytes::hex);
    out.members(members);
    return std::move(out).finish();
  }

 private:
  OutputBudget& budget_;
  Scratch scratch_{1024};
  std::map<std::string, otlp::AnyValue> fields_;
};

// Returns all links of the span as one JSON text.
std::string links_text(const otlp::Span& span) {
  std::string text = "[";
  for (const auto& link : span.links) {
    DocumentWriter out(DocumentWriter::Bytes::base64);
    out.attributes("attribute", link.read().attributes.span());
    out.text("spanID", id_text(link.read().span_id));
    out.text("traceID", id_text(link.read().trace_id));
    text.append(text.size() > 1 ? "," : "").append(std::move(out).finish());
  }
  return text + "]";
}

}  // namespace

std::string flat_document(const ItemOrigin& origin, const otlp::LogRecord& record,
                          const Destination& destination, Prefixes prefixes, OutputBudget& budget) {
  FlatFields fields(budget);
  const uint64_t time = record.time_unix_nano;
  fields.add_text("@timestamp", time_text(time == 0 ? record.observed_time_unix_nano : time));
  fields.add_text("TraceId", id_text(record.trace_id));
  fields.add_text("SpanId", id_text(record.span_id));
  fields.add_number("TraceFlags", record.flags);
  fields.add_text("SeverityText", record.severity_text);
  fields.add_number("SeverityNumber", record.severity_number);
  fields.add("Body", record.body);
  fields.add_attributes(record.attributes, destination, prefixes);
  fields.add_origin(origin);
  return fields.document();
}

std::string flat_document(const ItemOrigin& origin, const otlp::Span& span,
                          const Destination& destination, Prefixes prefixes, OutputBudget& budget) {
  FlatFields fields(budget);
  fields.add_text("@timestamp", time_text(span.start_time_unix_nano));
  fields.add_text("EndTimestamp", time_text(span.end_time_unix_nano));
  fields.add_text("TraceId", id_text(span.trace_id));
  fields.add_text("SpanId", id_text(span.span_id));
  fields.add_text("ParentSpanId", id_text(span.parent_span_id));
  fields.add_text("Name", span.name);
  fields.add_text("Kind", "SPAN_KIND_" + ascii::upper(span_kind_name(span.kind)));
  fields.add_number("TraceStatus", span.status.read().code);
  fields.add_text("TraceStatusDescription", span.status.read().message);
  fields.add_text("Link", links_text(span));
  fields.add_attributes(span.attributes, destination, prefixes);
  for (const auto& event : span.events) {
    const std::string path =
        joined_name(prefixes == Prefixes::with ? "Events" : "", event.read().name);
    fields.add_text(joined_name(path, "time"), time_text(event.read().time_unix_nano));
    fields.add_all(path, event.read().attributes);
  }
  const auto duration = static_cast<int64_t>(span.end_time_unix_nano - span.start_time_unix_nano);
  fields.add_number("Duration", duration / 1000);
  fields.add_origin(origin);
  return fields.document();
}

}  // namespace alloy::otelcol::exporter_elasticsearch
