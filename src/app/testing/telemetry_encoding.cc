// Encodes the telemetry that a test sends as OTLP.
#include <bit>

#include "app/testing/telemetry_notation.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "components/otelcol/shared/receiving/span_ids.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/configured_value.h"
#include "text/hex.h"

namespace alloy::app::testing {
namespace {

using otelcol::TelemetryBuilder;

void fill(otlp::Attributes& attributes, const std::optional<AttributeValues>& values,
          Scratch& scratch) {
  if (!values) return;
  for (const auto& [key, value] : *values)
    attributes.push_back(scratch, {scratch.keep(key), otlp::copy_configured_value(value, scratch)});
}

std::string_view keep_text(Scratch& scratch, const std::optional<std::string>& text) {
  return text ? scratch.keep(*text) : std::string_view();
}

std::string_view keep_hex(Scratch& scratch, const std::optional<std::string>& digits) {
  return digits ? scratch.keep(from_hex(*digits).value_or("")) : std::string_view();
}

uint64_t nanoseconds(WallTime time) {
  return static_cast<uint64_t>(time.time_since_epoch().count());
}

Result<> check_hex(const std::optional<std::string>& digits, size_t bytes) {
  if (!digits) return {};
  const auto decoded = from_hex(*digits);
  if (decoded && decoded->size() == bytes) return {};
  return fail(fmt::format("{} has to be {} hexadecimal digits", quote(*digits), 2 * bytes));
}

// Builds the telemetry of one signal, with a resource for each item that has one of its own.
template <class Item>
class Encoder {
 public:
  explicit Encoder(const Origin& common) : common_(common) {}

  Scratch& scratch() { return builder_.scratch(); }

  Item& add(const Origin& own) {
    Origin origin = own;
    if (!origin.resource) origin.resource = common_.resource;
    if (!origin.scope) origin.scope = common_.scope;
    if (scope_ == nullptr || !is_same(origin, *last_)) {
      auto& resource = builder_.add_resource();
      fill(resource.resource.edit().attributes, origin.resource, scratch());
      scope_ = &builder_.add_scope(resource);
      scope_->scope.edit().name = keep_text(scratch(), origin.scope);
      last_ = std::move(origin);
    }
    return builder_.add(*scope_);
  }

  void finish(std::vector<EncodedTelemetry>& out) const {
    if (!builder_.empty()) out.push_back({builder_.signal, builder_.build()});
  }

 private:
  static bool is_same(const Origin& left, const Origin& right) {
    return equal(schema_of<Origin>, &left, &right);
  }

  const Origin& common_;
  TelemetryBuilder<Item> builder_;
  TelemetryBuilder<Item>::ScopeItems* scope_ = nullptr;
  std::optional<Origin> last_;
};

void encode_spans(const TelemetryNotation& telemetry, WallTime now, uint64_t step,
                  std::vector<EncodedTelemetry>& out) {
  Encoder<otlp::Span> encoder(telemetry.origin);
  uint64_t number = 0;
  for (const SpanNotation& from : telemetry.spans) {
    otlp::Span& span = encoder.add(from.origin);
    Scratch& scratch = encoder.scratch();
    span.trace_id = from.trace_id ? keep_hex(scratch, from.trace_id)
                                  : otelcol::keep_id(scratch, otelcol::TraceId{.low = step});
    span.span_id = from.span_id ? keep_hex(scratch, from.span_id)
                                : otelcol::keep_id(scratch, (step << 32) + ++number);
    span.parent_span_id = keep_hex(scratch, from.parent_span_id);
    span.name = keep_text(scratch, from.name);
    span.kind = static_cast<uint32_t>(from.kind.value_or(SpanKind::internal));
    span.end_time_unix_nano = nanoseconds(now);
    span.start_time_unix_nano = nanoseconds(now - from.duration.value_or(Duration::zero()));
    if (from.status) span.status.edit().code = static_cast<uint32_t>(*from.status);
    fill(span.attributes, from.attributes, scratch);
  }
  encoder.finish(out);
}

void encode_logs(const TelemetryNotation& telemetry, WallTime now,
                 std::vector<EncodedTelemetry>& out) {
  Encoder<otlp::LogRecord> encoder(telemetry.origin);
  for (const LogNotation& from : telemetry.logs) {
    otlp::LogRecord& record = encoder.add(from.origin);
    Scratch& scratch = encoder.scratch();
    const WallTime time = from.timestamp ? parse_rfc3339(*from.timestamp).value_or(now) : now;
    record.time_unix_nano = nanoseconds(time);
    record.observed_time_unix_nano = nanoseconds(now);
    record.severity_text = keep_text(scratch, from.severity);
    record.severity_number = static_cast<uint32_t>(from.severity_number.value_or(0));
    if (from.body) record.body = otlp::copy_configured_value(*from.body, scratch);
    record.trace_id = keep_hex(scratch, from.trace_id);
    record.span_id = keep_hex(scratch, from.span_id);
    fill(record.attributes, from.attributes, scratch);
  }
  encoder.finish(out);
}

template <class Point>
Point& add_point(const otlp::Lazy<otlp::MetricData<Point>>& data, const MetricNotation& from,
                 WallTime now, Scratch& scratch) {
  otlp::MetricData<Point>& into = data.edit();
  const auto temporality = from.temporality.value_or(PointTemporality::cumulative);
  if (from.type.value_or(PointType::gauge) != PointType::gauge)
    into.temporality = static_cast<otlp::Temporality>(temporality);
  into.is_monotonic = from.type == PointType::counter;
  Point& point = into.points.push_back(scratch, otlp::Lazy<Point>::create(scratch)).edit();
  point.time_unix_nano = nanoseconds(now);
  fill(point.attributes, from.attributes, scratch);
  return point;
}

void encode_metrics(const TelemetryNotation& telemetry, WallTime now,
                    std::vector<EncodedTelemetry>& out) {
  Encoder<otlp::Metric> encoder(telemetry.origin);
  for (const MetricNotation& from : telemetry.metrics) {
    otlp::Metric& metric = encoder.add(from.origin);
    Scratch& scratch = encoder.scratch();
    metric.name = keep_text(scratch, from.name);
    metric.unit = keep_text(scratch, from.unit);
    if (from.type == PointType::histogram) {
      auto& point = add_point(metric.histogram, from, now, scratch);
      point.count = static_cast<uint64_t>(from.count.value_or(0));
      point.sum = from.sum;
      if (from.bounds)
        for (const double bound : *from.bounds) point.explicit_bounds.push_back(scratch, bound);
      if (from.buckets)
        for (const int64_t count : *from.buckets)
          point.bucket_counts.push_back(scratch, static_cast<uint64_t>(count));
    } else {
      const bool is_gauge = from.type.value_or(PointType::gauge) == PointType::gauge;
      auto& point = add_point(is_gauge ? metric.gauge : metric.sum, from, now, scratch);
      point.value = otlp::NumberValue::of(from.value.value_or(0));
    }
  }
  encoder.finish(out);
}

}  // namespace

Result<> SpanNotation::validate() const {
  TRY(check_hex(trace_id, 16));
  TRY(check_hex(span_id, 8));
  return check_hex(parent_span_id, 8);
}

Result<> LogNotation::validate() const {
  if (timestamp && !parse_rfc3339(*timestamp))
    return fail(fmt::format("{} is no time such as 2030-01-01T00:00:00Z", quote(*timestamp)));
  TRY(check_hex(trace_id, 16));
  return check_hex(span_id, 8);
}

std::vector<EncodedTelemetry> encode_telemetry(const TelemetryNotation& telemetry, WallTime now,
                                               uint64_t step) {
  std::vector<EncodedTelemetry> encoded;
  encode_spans(telemetry, now, step, encoded);
  encode_logs(telemetry, now, encoded);
  encode_metrics(telemetry, now, encoded);
  return encoded;
}

}  // namespace alloy::app::testing
