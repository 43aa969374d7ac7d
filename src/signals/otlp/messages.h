// The messages of OTLP (opentelemetry-proto 1.x) as structs in scratch memory. Each says once, in
// visit(), which fields it has: their numbers, their names in JSON, their kinds. Decoding, encoding
// and JSON all come from that.
//
// The three signals have one shape, resource > scope > item, so what works on all of them is a
// template over the item: Span, LogRecord or Metric.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "signals/otlp/any_value.h"
#include "signals/otlp/lazy.h"
#include "signals/otlp/list.h"

namespace alloy::otlp {

template <class T>
using Messages = List<Lazy<T>>;

struct Resource {
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  std::string_view unknown;  // Fields that this program does not know, as they came.

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.attributes(1, "attributes", self.attributes);
    field.number(2, "droppedAttributesCount", self.dropped_attributes_count);
  }
};

struct Scope {
  std::string_view name;
  std::string_view version;
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.text(1, "name", self.name);
    field.text(2, "version", self.version);
    field.attributes(3, "attributes", self.attributes);
    field.number(4, "droppedAttributesCount", self.dropped_attributes_count);
  }
};

struct SpanEvent {
  uint64_t time_unix_nano = 0;
  std::string_view name;
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(1, "timeUnixNano", self.time_unix_nano);
    field.text(2, "name", self.name);
    field.attributes(3, "attributes", self.attributes);
    field.number(4, "droppedAttributesCount", self.dropped_attributes_count);
  }
};

struct SpanLink {
  std::string_view trace_id;  // Ids are bytes: 16 of a trace, 8 of a span, or none.
  std::string_view span_id;
  std::string_view trace_state;
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  uint32_t flags = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.id(1, "traceId", self.trace_id);
    field.id(2, "spanId", self.span_id);
    field.text(3, "traceState", self.trace_state);
    field.attributes(4, "attributes", self.attributes);
    field.number(5, "droppedAttributesCount", self.dropped_attributes_count);
    field.fixed32(6, "flags", self.flags);
  }
};

enum class StatusCode : uint32_t { unset = 0, ok = 1, error = 2 };

struct Status {
  std::string_view message;
  uint32_t code = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.text(2, "message", self.message);
    field.number(3, "code", self.code);
  }
};

struct Span {
  std::string_view trace_id;
  std::string_view span_id;
  std::string_view trace_state;
  std::string_view parent_span_id;
  std::string_view name;
  uint32_t kind = 0;
  uint64_t start_time_unix_nano = 0;
  uint64_t end_time_unix_nano = 0;
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  Messages<SpanEvent> events;
  uint32_t dropped_events_count = 0;
  Messages<SpanLink> links;
  uint32_t dropped_links_count = 0;
  Lazy<Status> status;
  uint32_t flags = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.id(1, "traceId", self.trace_id);
    field.id(2, "spanId", self.span_id);
    field.text(3, "traceState", self.trace_state);
    field.id(4, "parentSpanId", self.parent_span_id);
    field.text(5, "name", self.name);
    field.number(6, "kind", self.kind);
    field.fixed64(7, "startTimeUnixNano", self.start_time_unix_nano);
    field.fixed64(8, "endTimeUnixNano", self.end_time_unix_nano);
    field.attributes(9, "attributes", self.attributes);
    field.number(10, "droppedAttributesCount", self.dropped_attributes_count);
    field.messages(11, "events", self.events);
    field.number(12, "droppedEventsCount", self.dropped_events_count);
    field.messages(13, "links", self.links);
    field.number(14, "droppedLinksCount", self.dropped_links_count);
    field.message(15, "status", self.status);
    field.fixed32(16, "flags", self.flags);
  }
};

struct LogRecord {
  uint64_t time_unix_nano = 0;
  uint32_t severity_number = 0;
  std::string_view severity_text;
  AnyValue body;
  Attributes attributes;
  uint32_t dropped_attributes_count = 0;
  uint32_t flags = 0;
  std::string_view trace_id;
  std::string_view span_id;
  uint64_t observed_time_unix_nano = 0;
  std::string_view event_name;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(1, "timeUnixNano", self.time_unix_nano);
    field.number(2, "severityNumber", self.severity_number);
    field.text(3, "severityText", self.severity_text);
    field.value(5, "body", self.body);
    field.attributes(6, "attributes", self.attributes);
    field.number(7, "droppedAttributesCount", self.dropped_attributes_count);
    field.fixed32(8, "flags", self.flags);
    field.id(9, "traceId", self.trace_id);
    field.id(10, "spanId", self.span_id);
    field.fixed64(11, "observedTimeUnixNano", self.observed_time_unix_nano);
    field.text(12, "eventName", self.event_name);
  }
};

// An integer or a floating-point number, or neither if it was never set.
struct NumberValue {
  enum class Kind : uint8_t { none, real, integer };
  Kind kind = Kind::none;
  union {
    double real = 0;
    int64_t integer;
  };
  static NumberValue of(double value) {
    NumberValue made;
    made.kind = Kind::real;
    made.real = value;
    return made;
  }
  static NumberValue of(int64_t value) {
    NumberValue made;
    made.kind = Kind::integer;
    made.integer = value;
    return made;
  }
  double as_real() const {
    return kind == Kind::integer ? static_cast<double>(integer) : kind == Kind::real ? real : 0;
  }
};

struct Exemplar {
  uint64_t time_unix_nano = 0;
  NumberValue value;
  std::string_view span_id;
  std::string_view trace_id;
  Attributes filtered_attributes;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(2, "timeUnixNano", self.time_unix_nano);
    field.real_or_integer(3, "asDouble", 6, "asInt", self.value);
    field.id(4, "spanId", self.span_id);
    field.id(5, "traceId", self.trace_id);
    field.attributes(7, "filteredAttributes", self.filtered_attributes);
  }
};

inline constexpr uint32_t no_recorded_value = 1;  // Bit of a data point's flags.

// A point of a gauge or sum.
struct NumberDataPoint {
  uint64_t start_time_unix_nano = 0;
  uint64_t time_unix_nano = 0;
  NumberValue value;
  Messages<Exemplar> exemplars;
  Attributes attributes;
  uint32_t flags = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(2, "startTimeUnixNano", self.start_time_unix_nano);
    field.fixed64(3, "timeUnixNano", self.time_unix_nano);
    field.real_or_integer(4, "asDouble", 6, "asInt", self.value);
    field.messages(5, "exemplars", self.exemplars);
    field.attributes(7, "attributes", self.attributes);
    field.number(8, "flags", self.flags);
  }
};

struct HistogramDataPoint {
  uint64_t start_time_unix_nano = 0;
  uint64_t time_unix_nano = 0;
  uint64_t count = 0;
  std::optional<double> sum;
  List<uint64_t> bucket_counts;
  List<double> explicit_bounds;
  Messages<Exemplar> exemplars;
  Attributes attributes;
  uint32_t flags = 0;
  std::optional<double> min;
  std::optional<double> max;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(2, "startTimeUnixNano", self.start_time_unix_nano);
    field.fixed64(3, "timeUnixNano", self.time_unix_nano);
    field.fixed64(4, "count", self.count);
    field.optional_real(5, "sum", self.sum);
    field.packed_fixed64(6, "bucketCounts", self.bucket_counts);
    field.packed_reals(7, "explicitBounds", self.explicit_bounds);
    field.messages(8, "exemplars", self.exemplars);
    field.attributes(9, "attributes", self.attributes);
    field.number(10, "flags", self.flags);
    field.optional_real(11, "min", self.min);
    field.optional_real(12, "max", self.max);
  }
};

struct ExponentialBuckets {
  int32_t offset = 0;
  List<uint64_t> bucket_counts;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.zigzag(1, "offset", self.offset);
    field.packed_varints(2, "bucketCounts", self.bucket_counts);
  }
};

struct ExponentialHistogramDataPoint {
  Attributes attributes;
  uint64_t start_time_unix_nano = 0;
  uint64_t time_unix_nano = 0;
  uint64_t count = 0;
  std::optional<double> sum;
  int32_t scale = 0;
  uint64_t zero_count = 0;
  Lazy<ExponentialBuckets> positive;
  Lazy<ExponentialBuckets> negative;
  uint32_t flags = 0;
  Messages<Exemplar> exemplars;
  std::optional<double> min;
  std::optional<double> max;
  double zero_threshold = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.attributes(1, "attributes", self.attributes);
    field.fixed64(2, "startTimeUnixNano", self.start_time_unix_nano);
    field.fixed64(3, "timeUnixNano", self.time_unix_nano);
    field.fixed64(4, "count", self.count);
    field.optional_real(5, "sum", self.sum);
    field.zigzag(6, "scale", self.scale);
    field.fixed64(7, "zeroCount", self.zero_count);
    field.message(8, "positive", self.positive);
    field.message(9, "negative", self.negative);
    field.number(10, "flags", self.flags);
    field.messages(11, "exemplars", self.exemplars);
    field.optional_real(12, "min", self.min);
    field.optional_real(13, "max", self.max);
    field.real(14, "zeroThreshold", self.zero_threshold);
  }
};

struct ValueAtQuantile {
  double quantile = 0;
  double value = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.real(1, "quantile", self.quantile);
    field.real(2, "value", self.value);
  }
};

struct SummaryDataPoint {
  uint64_t start_time_unix_nano = 0;
  uint64_t time_unix_nano = 0;
  uint64_t count = 0;
  double sum = 0;
  Messages<ValueAtQuantile> quantile_values;
  Attributes attributes;
  uint32_t flags = 0;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.fixed64(2, "startTimeUnixNano", self.start_time_unix_nano);
    field.fixed64(3, "timeUnixNano", self.time_unix_nano);
    field.fixed64(4, "count", self.count);
    field.real(5, "sum", self.sum);
    field.messages(6, "quantileValues", self.quantile_values);
    field.attributes(7, "attributes", self.attributes);
    field.number(8, "flags", self.flags);
  }
};

enum class Temporality : uint32_t { unspecified = 0, delta = 1, cumulative = 2 };

// A metric's data points. `Point` makes it a gauge, sum, histogram or summary.
template <class Point>
struct MetricData {
  Messages<Point> points;
  Temporality temporality = Temporality::unspecified;  // Gauges and summaries lack this field.
  bool is_monotonic = false;                           // Only sums have this field.
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.messages(1, "dataPoints", self.points);
    field.choice(2, "aggregationTemporality", self.temporality);
    field.flag(3, "isMonotonic", self.is_monotonic);
  }
};
using Gauge = MetricData<NumberDataPoint>;
using Sum = MetricData<NumberDataPoint>;
using Histogram = MetricData<HistogramDataPoint>;
using ExponentialHistogram = MetricData<ExponentialHistogramDataPoint>;
using Summary = MetricData<SummaryDataPoint>;

// At most one of gauge, sum, histogram, exponential_histogram and summary exists.
struct Metric {
  std::string_view name;
  std::string_view description;
  std::string_view unit;
  Lazy<Gauge> gauge;
  Lazy<Sum> sum;
  Lazy<Histogram> histogram;
  Lazy<ExponentialHistogram> exponential_histogram;
  Lazy<Summary> summary;
  Attributes metadata;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.text(1, "name", self.name);
    field.text(2, "description", self.description);
    field.text(3, "unit", self.unit);
    field.message(5, "gauge", self.gauge);
    field.message(7, "sum", self.sum);
    field.message(9, "histogram", self.histogram);
    field.message(10, "exponentialHistogram", self.exponential_histogram);
    field.message(11, "summary", self.summary);
    field.attributes(12, "metadata", self.metadata);
  }
};

// The common structure of the three signals.
template <class Item>
struct ItemNames;
template <>
struct ItemNames<Span> {
  static constexpr const char *resources = "resourceSpans", *scopes = "scopeSpans",
                              *items = "spans";
};
template <>
struct ItemNames<LogRecord> {
  static constexpr const char *resources = "resourceLogs", *scopes = "scopeLogs",
                              *items = "logRecords";
};
template <>
struct ItemNames<Metric> {
  static constexpr const char *resources = "resourceMetrics", *scopes = "scopeMetrics",
                              *items = "metrics";
};

template <class Item>
struct ScopeItems {
  Lazy<Scope> scope;
  Messages<Item> items;
  std::string_view schema_url;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.message(1, "scope", self.scope);
    field.messages(2, ItemNames<Item>::items, self.items);
    field.text(3, "schemaUrl", self.schema_url);
  }
};

template <class Item>
struct ResourceItems {
  Lazy<Resource> resource;
  Messages<ScopeItems<Item>> scopes;
  std::string_view schema_url;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.message(1, "resource", self.resource);
    field.messages(2, ItemNames<Item>::scopes, self.scopes);
    field.text(3, "schemaUrl", self.schema_url);
  }
};

// A whole request or batch: TracesData, LogsData or MetricsData.
template <class Item>
struct Telemetry {
  Messages<ResourceItems<Item>> resources;
  std::string_view unknown;

  template <class Self, class Visitor>
  static void visit(Self& self, Visitor&& field) {
    field.messages(1, ItemNames<Item>::resources, self.resources);
  }
};

}  // namespace alloy::otlp
