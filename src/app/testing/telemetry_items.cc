// Describes the telemetry that came out as a test file would write it.
#include "app/testing/telemetry_notation.h"
#include "base/time/time_text.h"
#include "signals/otlp/messages.h"
#include "text/hex.h"

namespace alloy::app::testing {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

Value to_value(const AnyValue& from);

AttributeValues to_values(const otlp::Attributes& attributes) {
  AttributeValues values;
  for (const otlp::KeyValue& each : attributes)
    values.emplace(std::string(each.key), to_value(each.value));
  return values;
}

Value to_value(const AnyValue& from) {
  switch (from.kind()) {
    case AnyKind::none:
      return {};
    case AnyKind::boolean:
      return Value::boolean(from.as_boolean());
    case AnyKind::integer:
      return Value::integer(from.as_integer());
    case AnyKind::real:
      return Value::floating(from.as_real());
    case AnyKind::array: {
      std::vector<Value> elements;
      for (const AnyValue& element : from.as_array()) elements.push_back(to_value(element));
      return Value::array(std::move(elements));
    }
    case AnyKind::map: {
      std::vector<Object::Member> members;
      for (const otlp::KeyValue& each : from.as_map())
        members.push_back({std::string(each.key), to_value(each.value)});
      return Value::object(Object::sorted(std::move(members)));
    }
    case AnyKind::text:
    case AnyKind::bytes:
      break;
  }
  return Value::string(from.to_text());
}

std::string time_text(uint64_t unix_nano) {
  return format_rfc3339(WallTime(std::chrono::nanoseconds(static_cast<int64_t>(unix_nano))));
}

void append(const otlp::Span& span, const Origin& origin, std::vector<Item>& out) {
  out.push_back(
      make_item("span", SpanNotation{.origin = origin,
                                     .name = std::string(span.name),
                                     .kind = static_cast<SpanKind>(span.kind),
                                     .status = static_cast<SpanStatus>(span.status.read().code),
                                     .attributes = to_values(span.attributes),
                                     .duration = std::chrono::nanoseconds(static_cast<int64_t>(
                                         span.end_time_unix_nano - span.start_time_unix_nano)),
                                     .trace_id = to_hex(span.trace_id),
                                     .span_id = to_hex(span.span_id),
                                     .parent_span_id = to_hex(span.parent_span_id)}));
}

void append(const otlp::LogRecord& record, const Origin& origin, std::vector<Item>& out) {
  out.push_back(
      make_item("log", LogNotation{.origin = origin,
                                   .body = to_value(record.body),
                                   .severity = std::string(record.severity_text),
                                   .severity_number = static_cast<int>(record.severity_number),
                                   .attributes = to_values(record.attributes),
                                   .timestamp = time_text(record.time_unix_nano),
                                   .trace_id = to_hex(record.trace_id),
                                   .span_id = to_hex(record.span_id)}));
}

// Fills in the fields in which the kinds of data points differ.
void fill(MetricNotation& into, const otlp::NumberDataPoint& point) {
  into.value = point.value.as_real();
}
void fill(MetricNotation& into, const otlp::HistogramDataPoint& point) {
  into.count = static_cast<int64_t>(point.count);
  into.sum = point.sum;
  into.bounds.emplace(point.explicit_bounds.begin(), point.explicit_bounds.end());
  into.buckets.emplace(point.bucket_counts.begin(), point.bucket_counts.end());
}
void fill(MetricNotation& into, const otlp::ExponentialHistogramDataPoint& point) {
  into.count = static_cast<int64_t>(point.count);
  into.sum = point.sum;
}
void fill(MetricNotation& into, const otlp::SummaryDataPoint& point) {
  into.count = static_cast<int64_t>(point.count);
  into.sum = point.sum;
}

template <class Data>
void append_points(const otlp::Lazy<Data>& data, PointType type, const MetricNotation& metric,
                   std::vector<Item>& out) {
  if (!data.exists()) return;
  const Data& read = data.read();
  for (const auto& point : read.points) {
    MetricNotation notation = metric;
    notation.type = type == PointType::sum && read.is_monotonic ? PointType::counter : type;
    if (type != PointType::gauge && type != PointType::summary)
      notation.temporality = static_cast<PointTemporality>(read.temporality);
    notation.attributes = to_values(point.read().attributes);
    fill(notation, point.read());
    out.push_back(make_item("metric", notation));
  }
}

void append(const otlp::Metric& metric, const Origin& origin, std::vector<Item>& out) {
  const MetricNotation common{
      .origin = origin, .name = std::string(metric.name), .unit = std::string(metric.unit)};
  append_points(metric.gauge, PointType::gauge, common, out);
  append_points(metric.sum, PointType::sum, common, out);
  append_points(metric.histogram, PointType::histogram, common, out);
  append_points(metric.exponential_histogram, PointType::exponential_histogram, common, out);
  append_points(metric.summary, PointType::summary, common, out);
}

template <class Message>
void append_all(std::string_view encoded, std::vector<Item>& out) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Message>> telemetry(encoded, scratch);
  for (const auto& resource : telemetry.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      const Origin origin{.resource = to_values(resource.read().resource.read().attributes),
                          .scope = std::string(scope.read().scope.read().name)};
      for (const auto& item : scope.read().items) append(item.read(), origin, out);
    }
  }
}

// A field for all items applies to each item that doesn't have its own.
template <class Notation>
void append_expected(std::string_view kind, const std::vector<Notation>& list, const Origin& common,
                     std::vector<Item>& out) {
  for (Notation notation : list) {
    if (!notation.origin.resource) notation.origin.resource = common.resource;
    if (!notation.origin.scope) notation.origin.scope = common.scope;
    out.push_back(make_item(kind, notation));
  }
}

}  // namespace

std::vector<Item> TelemetryNotation::items() const {
  std::vector<Item> items;
  append_expected("span", spans, origin, items);
  append_expected("log", logs, origin, items);
  append_expected("metric", metrics, origin, items);
  return items;
}

void append_items(const otlp::Batch& batch, std::vector<Item>& out) {
  switch (batch.signal) {
    case otlp::Signal::traces:
      return append_all<otlp::Span>(batch.encoded, out);
    case otlp::Signal::logs:
      return append_all<otlp::LogRecord>(batch.encoded, out);
    case otlp::Signal::metrics:
      return append_all<otlp::Metric>(batch.encoded, out);
  }
}

}  // namespace alloy::app::testing
