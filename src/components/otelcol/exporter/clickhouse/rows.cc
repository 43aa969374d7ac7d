#include "components/otelcol/exporter/clickhouse/rows.h"

#include <cmath>
#include <functional>

#include "components/otelcol/shared/bulk/document_writer.h"
#include "signals/otlp/points.h"

namespace alloy::otelcol::exporter_clickhouse {
namespace {

using otlp::AnyValue;

// Writes the types that ClickHouse has beyond those of a document.
class Row : public DocumentWriter {
 public:
  Row() : DocumentWriter(Bytes::base64) {}

  void integer(std::string_view column, int64_t number) {
    value(column, AnyValue::integer(number));
  }
  // JSON has no numbers for NaN and infinity, but ClickHouse reads them from strings.
  void real(std::string_view column, double number) {
    if (std::isfinite(number)) return value(column, AnyValue::real(number));
    text(column, std::isnan(number) ? "nan" : number > 0 ? "inf" : "-inf");
  }
  void id(std::string_view column, std::string_view bytes) { text(column, id_text(bytes)); }
  void texts(std::string_view column, const otlp::Attributes& attributes) {
    begin_object(column);
    for (const otlp::KeyValue& pair : attributes) text(pair.key, pair.value.to_text());
    end();
  }

  // Writes an array, whose elements `write` makes with one of the functions of this class.
  template <class Element, class Write>
  void array(std::string_view column, const otlp::List<Element>& elements, Write write) {
    begin_list(column);
    for (const Element& element : elements) std::invoke(write, this, "", element);
    end();
  }
  // Writes one column of a nested table: an array with the given member of each message.
  template <class Message, class Member, class Write>
  void nested(std::string_view column, const otlp::Messages<Message>& messages,
              Member Message::* member, Write write) {
    begin_list(column);
    for (const auto& message : messages) std::invoke(write, this, "", message.read().*member);
    end();
  }
  void number_value(std::string_view column, const otlp::NumberValue& number) {
    real(column, number.as_real());
  }
};

// The functions that add rows return false when the budget is exceeded.
class TableRows {
 public:
  explicit TableRows(OutputBudget& budget) : budget_(budget) {}

  // The next `count` rows begin with these columns. They are charged at once, so that a piece which
  // they make too large isn't written first.
  bool share(Row columns, size_t count) {
    shared_ = std::move(columns).finish();
    shared_.back() = ',';
    return budget_.take(shared_.size() * count);
  }
  bool add(Row row, Table table) {
    const std::string own = std::move(row).finish();
    if (!budget_.take(own.size())) return false;
    auto& rows = rows_[static_cast<size_t>(table)];
    ++rows.items;
    rows.encoded.append(shared_).append(own, 1) += '\n';
    return true;
  }
  Rows take() { return std::move(rows_); }

 private:
  OutputBudget& budget_;
  std::string shared_;
  Rows rows_;
};

bool add_row(const otlp::LogRecord& record, TableRows& rows) {
  Row row;
  row.time("Timestamp",
           record.time_unix_nano == 0 ? record.observed_time_unix_nano : record.time_unix_nano);
  row.id("TraceId", record.trace_id);
  row.id("SpanId", record.span_id);
  row.number("TraceFlags", record.flags & 0xff);
  row.text("SeverityText", record.severity_text);
  row.number("SeverityNumber", record.severity_number & 0xff);
  row.text("Body", record.body.to_text());
  row.texts("LogAttributes", record.attributes);
  row.optional_text("EventName", record.event_name);
  return rows.add(std::move(row), Table::logs);
}

bool add_row(const otlp::Span& span, TableRows& rows) {
  Row row;
  const uint64_t start = span.start_time_unix_nano;
  row.time("Timestamp", start);
  row.number("Duration", std::max(span.end_time_unix_nano, start) - start);
  row.id("TraceId", span.trace_id);
  row.id("SpanId", span.span_id);
  row.id("ParentSpanId", span.parent_span_id);
  row.text("TraceState", span.trace_state);
  row.text("SpanName", span.name);
  row.text("SpanKind", span_kind_name(span.kind));
  row.texts("SpanAttributes", span.attributes);
  row.text("StatusCode", status_code_name(span.status.read().code));
  row.text("StatusMessage", span.status.read().message);
  row.nested("Events.Timestamp", span.events, &otlp::SpanEvent::time_unix_nano, &Row::time);
  row.nested("Events.Name", span.events, &otlp::SpanEvent::name, &Row::text);
  row.nested("Events.Attributes", span.events, &otlp::SpanEvent::attributes, &Row::texts);
  row.nested("Links.TraceId", span.links, &otlp::SpanLink::trace_id, &Row::id);
  row.nested("Links.SpanId", span.links, &otlp::SpanLink::span_id, &Row::id);
  row.nested("Links.TraceState", span.links, &otlp::SpanLink::trace_state, &Row::text);
  row.nested("Links.Attributes", span.links, &otlp::SpanLink::attributes, &Row::texts);
  return rows.add(std::move(row), Table::traces);
}

void write_exemplars(const otlp::Messages<otlp::Exemplar>& all, Row& row) {
  using otlp::Exemplar;
  row.nested("Exemplars.FilteredAttributes", all, &Exemplar::filtered_attributes, &Row::texts);
  row.nested("Exemplars.TimeUnix", all, &Exemplar::time_unix_nano, &Row::time);
  row.nested("Exemplars.Value", all, &Exemplar::value, &Row::number_value);
  row.nested("Exemplars.SpanId", all, &Exemplar::span_id, &Row::id);
  row.nested("Exemplars.TraceId", all, &Exemplar::trace_id, &Row::id);
}

template <class Point>
void write_distribution(const Point& point, Row& row) {
  row.number("Count", point.count);
  row.real("Sum", point.sum.value_or(0));
  row.real("Min", point.min.value_or(0));
  row.real("Max", point.max.value_or(0));
  write_exemplars(point.exemplars, row);
}

// Each overload writes a point's columns, and returns the table that the row belongs in.
Table write_point(const otlp::Metric& metric, const otlp::NumberDataPoint& point, Row& row) {
  row.number_value("Value", point.value);
  write_exemplars(point.exemplars, row);
  if (metric.gauge.exists()) return Table::gauge;
  row.value("IsMonotonic", AnyValue::boolean(metric.sum.read().is_monotonic));
  return Table::sum;
}

Table write_point(const otlp::Metric&, const otlp::HistogramDataPoint& point, Row& row) {
  write_distribution(point, row);
  row.array("BucketCounts", point.bucket_counts, &Row::number);
  row.array("ExplicitBounds", point.explicit_bounds, &Row::real);
  return Table::histogram;
}

Table write_point(const otlp::Metric&, const otlp::ExponentialHistogramDataPoint& point, Row& row) {
  write_distribution(point, row);
  row.integer("Scale", point.scale);
  row.number("ZeroCount", point.zero_count);
  row.integer("PositiveOffset", point.positive.read().offset);
  row.array("PositiveBucketCounts", point.positive.read().bucket_counts, &Row::number);
  row.integer("NegativeOffset", point.negative.read().offset);
  row.array("NegativeBucketCounts", point.negative.read().bucket_counts, &Row::number);
  return Table::exponential_histogram;
}

Table write_point(const otlp::Metric&, const otlp::SummaryDataPoint& point, Row& row) {
  using otlp::ValueAtQuantile;
  row.number("Count", point.count);
  row.real("Sum", point.sum);
  row.nested("ValueAtQuantiles.Quantile", point.quantile_values, &ValueAtQuantile::quantile,
             &Row::real);
  row.nested("ValueAtQuantiles.Value", point.quantile_values, &ValueAtQuantile::value, &Row::real);
  return Table::summary;
}

bool add_rows(Row of_metric, const otlp::Metric& metric, TableRows& rows) {
  of_metric.text("MetricName", metric.name);
  of_metric.text("MetricDescription", metric.description);
  of_metric.text("MetricUnit", metric.unit);
  of_metric.optional_number("AggregationTemporality",
                            static_cast<uint64_t>(otlp::temporality_of(metric)));
  bool fits = true;
  otlp::visit_data(metric, [&](const auto& data) {
    fits = rows.share(std::move(of_metric), data.read().points.size());
    for (const auto& lazy : data.read().points) {
      if (!fits) return;
      const auto& point = lazy.read();
      Row row;
      row.texts("Attributes", point.attributes);
      row.time("StartTimeUnix", point.start_time_unix_nano);
      row.time("TimeUnix", point.time_unix_nano);
      row.number("Flags", point.flags);
      const Table table = write_point(metric, point, row);
      fits = rows.add(std::move(row), table);
    }
  });
  return fits;
}

// A metric without points has no rows.
template <class Item>
bool has_rows(const otlp::Lazy<Item>& item) {
  bool has = !std::is_same_v<Item, otlp::Metric>;
  if constexpr (std::is_same_v<Item, otlp::Metric>)
    otlp::visit_data(item.read(), [&](const auto& data) { has = !data.read().points.empty(); });
  return has;
}

// The columns of the resource and the scope are written once, and copied for each item.
template <class Item>
Rows rows_of_items(std::string_view encoded, OutputBudget& budget) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  TableRows rows(budget);
  for (const auto& resource : telemetry.read().resources) {
    const otlp::Attributes& attributes = resource.read().resource.read().attributes;
    const AnyValue* const service = attributes.find("service.name");
    for (const auto& items : resource.read().scopes) {
      if (std::ranges::none_of(items.read().items, has_rows<Item>)) continue;
      const otlp::Scope& scope = items.read().scope.read();
      Row shared;
      shared.text("ServiceName", service == nullptr ? "" : service->to_text());
      shared.texts("ResourceAttributes", attributes);
      shared.text("ScopeName", scope.name);
      shared.text("ScopeVersion", scope.version);
      if constexpr (!std::is_same_v<Item, otlp::Span>) {
        shared.texts("ScopeAttributes", scope.attributes);
        shared.optional_text("ResourceSchemaUrl", resource.read().schema_url);
        shared.optional_text("ScopeSchemaUrl", items.read().schema_url);
        shared.optional_number("ScopeDroppedAttrCount", scope.dropped_attributes_count);
      }
      if constexpr (std::is_same_v<Item, otlp::Metric>) {
        for (const auto& item : items.read().items)
          if (has_rows(item) && !add_rows(shared, item.read(), rows)) return {};
      } else {
        if (!rows.share(std::move(shared), items.read().items.size())) return {};
        for (const auto& item : items.read().items)
          if (!add_row(item.read(), rows)) return {};
      }
    }
  }
  return rows.take();
}

}  // namespace

Rows rows_of(otlp::Signal signal, std::string_view encoded, OutputBudget& budget) {
  if (signal == otlp::Signal::logs) return rows_of_items<otlp::LogRecord>(encoded, budget);
  if (signal == otlp::Signal::traces) return rows_of_items<otlp::Span>(encoded, budget);
  return rows_of_items<otlp::Metric>(encoded, budget);
}

}  // namespace alloy::otelcol::exporter_clickhouse
