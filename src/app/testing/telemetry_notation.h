// Spans, log records and data points of OpenTelemetry as test files write them. What isn't said of
// an expected one may be anything.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/testing/item.h"
#include "base/clock.h"
#include "schema/fields.h"
#include "signals/otlp/batch.h"

namespace alloy::app::testing {

using AttributeValues = std::map<std::string, Value>;

// Spans, metrics and log records all have these fields around them.
struct Origin {
  std::optional<AttributeValues> resource;
  std::optional<std::string> scope;

  static constexpr auto schema() {
    return fields(
        optional<&Origin::resource>("resource",
                                    "All attributes of the resource that sends the data."),
        optional<&Origin::scope>("scope", "Name of the instrumentation scope, usually a library."));
  }
  bool operator==(const Origin&) const = default;
};

enum class SpanKind : uint8_t { unspecified, internal, server, client, producer, consumer };
constexpr auto enum_names(SpanKind) {
  return std::array{
      EnumName{SpanKind::unspecified, "unspecified"}, EnumName{SpanKind::internal, "internal"},
      EnumName{SpanKind::server, "server"},           EnumName{SpanKind::client, "client"},
      EnumName{SpanKind::producer, "producer"},       EnumName{SpanKind::consumer, "consumer"}};
}

enum class SpanStatus : uint8_t { unset, ok, error };
constexpr auto enum_names(SpanStatus) {
  return std::array{EnumName{SpanStatus::unset, "unset"}, EnumName{SpanStatus::ok, "ok"},
                    EnumName{SpanStatus::error, "error"}};
}

struct SpanNotation {
  Origin origin;
  std::optional<std::string> name;
  std::optional<SpanKind> kind;
  std::optional<SpanStatus> status;
  std::optional<AttributeValues> attributes;
  std::optional<Duration> duration;
  std::optional<std::string> trace_id;
  std::optional<std::string> span_id;
  std::optional<std::string> parent_span_id;

  static constexpr auto schema() {
    using T = SpanNotation;
    return fields(
        optional<&T::name>("name", "Name of the span."),
        optional<&T::kind>("kind",
                           "unspecified, internal (the default), server, client, producer or "
                           "consumer."),
        optional<&T::status>("status", "unset (the default), ok or error."),
        optional<&T::duration>("duration",
                               "Duration of the span, which ends at the current time of the test."),
        optional<&T::attributes>("attributes", "All attributes, without those of the resource."),
        optional<&T::trace_id>("trace_id",
                               "Id of the trace, 32 hexadecimal digits. By default, all spans of a "
                               "block belong to one trace."),
        optional<&T::span_id>("span_id", "Id of the span, 16 hexadecimal digits."),
        optional<&T::parent_span_id>("parent_span_id",
                                     "Id of the parent span, 16 hexadecimal digits."),
        inlined<&T::origin>());
  }
  Result<> validate() const;
};

struct LogNotation {
  Origin origin;
  std::optional<Value> body;
  std::optional<std::string> severity;
  std::optional<int> severity_number;
  std::optional<AttributeValues> attributes;
  std::optional<std::string> timestamp;
  std::optional<std::string> trace_id;
  std::optional<std::string> span_id;

  static constexpr auto schema() {
    using T = LogNotation;
    return fields(
        optional<&T::timestamp>("timestamp", "Time in the format of RFC 3339."),
        optional<&T::severity>("severity", "Severity as text."),
        optional<&T::severity_number>("severity_number", "Severity from 1 to 24."),
        optional<&T::body>("body", "The text of the record, or any other value."),
        optional<&T::attributes>("attributes", "All attributes, without those of the resource."),
        optional<&T::trace_id>("trace_id", "Id of the trace, 32 hexadecimal digits."),
        optional<&T::span_id>("span_id", "Id of the span, 16 hexadecimal digits."),
        inlined<&T::origin>());
  }
  Result<> validate() const;
};

enum class PointType : uint8_t {
  gauge,
  sum,
  counter,
  histogram,
  exponential_histogram,
  summary,
};
constexpr auto enum_names(PointType) {
  return std::array{EnumName{PointType::gauge, "gauge"},
                    EnumName{PointType::sum, "sum"},
                    EnumName{PointType::counter, "counter"},
                    EnumName{PointType::histogram, "histogram"},
                    EnumName{PointType::exponential_histogram, "exponential_histogram"},
                    EnumName{PointType::summary, "summary"}};
}

enum class PointTemporality : uint8_t { unspecified, delta, cumulative };  // As OTLP numbers them.
constexpr auto enum_names(PointTemporality) {
  return std::array{EnumName{PointTemporality::unspecified, "unspecified"},
                    EnumName{PointTemporality::delta, "delta"},
                    EnumName{PointTemporality::cumulative, "cumulative"}};
}

// One data point.
struct MetricNotation {
  Origin origin;
  std::optional<std::string> name;
  std::optional<PointType> type;
  std::optional<std::string> unit;
  std::optional<AttributeValues> attributes;
  std::optional<double> value;
  std::optional<PointTemporality> temporality;
  std::optional<int64_t> count;
  std::optional<double> sum;
  std::optional<std::vector<double>> bounds;
  std::optional<std::vector<int64_t>> buckets;

  static constexpr auto schema() {
    using T = MetricNotation;
    return fields(
        optional<&T::name>("name", "The name of the metric."),
        optional<&T::type>(
            "type",
            "gauge (the default), sum, counter (a sum that only grows), histogram, "
            "exponential_histogram or summary. Tests can expect the last two but not send them."),
        optional<&T::unit>("unit", "Unit of the metric."),
        optional<&T::attributes>("attributes", "All attributes of the data point."),
        optional<&T::value>("value", "Value of a gauge, sum or counter."),
        optional<&T::temporality>("temporality",
                                  "cumulative (the default) or delta, except for gauges."),
        optional<&T::count>("count", "Number of values in a histogram."),
        optional<&T::sum>("sum", "Sum of the values in a histogram."),
        optional<&T::bounds>("bounds",
                             "Upper bounds of a histogram's buckets, except for the last bucket."),
        optional<&T::buckets>("buckets", "Number of values in each bucket of a histogram."),
        inlined<&T::origin>());
  }
};

struct TelemetryNotation {
  std::string at;
  Origin origin;
  std::vector<SpanNotation> spans;
  std::vector<LogNotation> logs;
  std::vector<MetricNotation> metrics;

  static constexpr auto schema() {
    using T = TelemetryNotation;
    return fields(required<&T::at>("at", "Id of the component: \"otelcol.receiver.otlp.default\"."),
                  inlined<&T::origin>(), blocks<&T::spans>("span", "A span."),
                  blocks<&T::logs>("log", "A log record."),
                  blocks<&T::metrics>("metric", "A data point of a metric."));
  }

  // Returns the expected items. Each has the fields that the block names for all of them.
  std::vector<Item> items() const;
};

// A test sends this telemetry in OTLP's encoding. Signals without any are left out. `step` keeps
// the traces of one step apart from those of others.
struct EncodedTelemetry {
  otlp::Signal signal;
  otlp::Part part;
};
std::vector<EncodedTelemetry> encode_telemetry(const TelemetryNotation& telemetry, WallTime now,
                                               uint64_t step);

void append_items(const otlp::Batch& batch, std::vector<Item>& out);

}  // namespace alloy::app::testing
