// Writes the messages of github.com/prometheus/client_model, metrics.proto.
#include <array>

#include "components/otelcol/exporter/prometheus_endpoint/page.h"
#include "components/otelcol/exporter/prometheus_endpoint/point_values.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

// Packed labels are the field 1 of a Metric and of an Exemplar.
std::string behind_labels(const PackedLabels& labels, const ProtobufWriter& fields) {
  return labels + fields.bytes();
}

void add_time(ProtobufWriter& message, uint32_t field, uint64_t time_ns) {
  if (time_ns == 0) return;
  ProtobufWriter time;
  time.number(1, time_ns / 1'000'000'000);
  time.number(2, time_ns % 1'000'000'000);
  message.message(field, time);
}

void add_exemplar(ProtobufWriter& message, uint32_t field, const ServedExemplar* exemplar) {
  if (exemplar == nullptr) return;
  ProtobufWriter fields;
  fields.real(2, exemplar->value);
  add_time(fields, 3, exemplar->time_ns);
  message.text(field, behind_labels(exemplar->labels, fields));
}

// Writes the spans as `field`, and the deltas as the next field number.
void add_native_buckets(ProtobufWriter& message, uint32_t field,
                        const std::vector<BucketSpan>& spans, const std::vector<int64_t>& deltas) {
  for (const BucketSpan& span : spans) {
    ProtobufWriter fields;
    fields.number(1, protobuf::zigzag(span.offset));
    fields.number(2, span.length);
    message.message(field, fields);
  }
  std::vector<uint64_t> numbers;
  numbers.reserve(deltas.size());
  for (const int64_t delta : deltas) numbers.push_back(protobuf::zigzag(delta));
  if (!numbers.empty()) message.packed(field + 1, numbers);
}

// A count that has been a double may have been rounded up beyond the largest integer.
uint64_t whole_count(double count) {
  return count < 0x1p64 ? static_cast<uint64_t>(count) : UINT64_MAX;
}

ProtobufWriter histogram_message(const ServedPoint& point) {
  ProtobufWriter message;
  message.number(1, point.count);
  message.real(2, point.value);
  add_time(message, 15, point.start_ns);
  if (const NativeHistogram* native = point.native.get()) {
    message.number(5, protobuf::zigzag(native->schema));
    message.real(6, native->zero_threshold);
    message.number(7, native->zero_count);
    add_native_buckets(message, 9, native->negative_spans, native->negative_deltas);
    add_native_buckets(message, 12, native->positive_spans, native->positive_deltas);
    add_exemplar(message, 16, point.steps.back().exemplar.get());
    return message;
  }
  for (const ServedStep& step : point.steps) {
    ProtobufWriter bucket;
    bucket.number(1, whole_count(step.value));
    bucket.real(2, step.bound);
    add_exemplar(bucket, 3, step.exemplar.get());
    message.message(3, bucket);
  }
  return message;
}

ProtobufWriter summary_message(const ServedPoint& point) {
  ProtobufWriter message;
  message.number(1, point.count);
  message.real(2, point.value);
  for (const ServedStep& step : point.steps) {
    ProtobufWriter quantile;
    quantile.real(1, step.bound);
    quantile.real(2, step.value);
    message.message(3, quantile);
  }
  add_time(message, 4, point.start_ns);
  return message;
}

ProtobufWriter metric_fields(MetricType type, const ServedPoint& point) {
  ProtobufWriter metric;
  if (type == MetricType::histogram) {
    metric.message(7, histogram_message(point));
  } else if (type == MetricType::summary) {
    metric.message(4, summary_message(point));
  } else {
    ProtobufWriter number;
    number.real(1, point.value);
    add_exemplar(number, 2, point.exemplar.get());
    if (type == MetricType::counter) add_time(number, 3, point.start_ns);
    metric.message(type == MetricType::counter ? 3 : 2, number);
  }
  return metric;
}

PackedLabels with_escaped_names(const PackedLabels& labels) {
  PackedLabels escaped;
  for_each_label(labels, [&](std::string_view name, std::string_view value) {
    append_label(escaped, escape_name(name, NameOf::label), value);
  });
  return escaped;
}

}  // namespace

void append_head_message(const ServedFamily& family, PageStyle style, std::string& out) {
  // The index is our MetricType.
  constexpr std::array<uint64_t, 4> types = {0, 1, 4, 2};
  std::string head;
  protobuf::append_bytes_field(
      head, 1, style.escapes_names ? escape_name(family.name, NameOf::metric) : family.name);
  protobuf::append_bytes_field(head, 2, family.help);
  protobuf::append_varint_field(head, 3, types[static_cast<size_t>(family.type)]);
  // The size comes first, so each point is written twice instead of being kept.
  size_t size = head.size();
  std::string written;
  for (const auto& point : family.points) {
    written.clear();
    append_point_message(family, *point, style, written);
    size += written.size();
  }
  protobuf::append_varint(out, size);
  out += head;
}

void append_point_message(const ServedFamily& family, const LabelledPoint& point, PageStyle style,
                          std::string& out) {
  PackedLabels labels = point.labels + point.point.description;
  if (style.escapes_names) labels = with_escaped_names(labels);
  ProtobufWriter fields = metric_fields(family.type, point.point);
  if (style.has_timestamps) fields.number(6, point.point.time_ns / 1'000'000);
  protobuf::append_bytes_field(out, 4, behind_labels(labels, fields));
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
