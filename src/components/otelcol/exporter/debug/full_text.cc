// Telemetry with every field that is set.
#include <array>
#include <cmath>

#include <fmt/format.h>

#include "base/time/time_layout.h"
#include "components/otelcol/exporter/debug/telemetry_text.h"
#include "signals/otlp/points.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_debug {
namespace {

constexpr int64_t nanoseconds_in_second = 1'000'000'000;

std::string time_text(uint64_t unix_nano) {
  static const TimeLayout layout("2006-01-02 15:04:05.999999999 -0700 MST");
  const auto nano = static_cast<int64_t>(unix_nano);
  int64_t seconds = nano / nanoseconds_in_second;
  int64_t rest = nano % nanoseconds_in_second;
  if (rest < 0) {
    rest += nanoseconds_in_second;
    --seconds;
  }
  return layout.format({.seconds = seconds, .nanoseconds = static_cast<int32_t>(rest)});
}

// Returns the name of an enum value, or an empty text if it has none.
template <size_t Count>
std::string_view name_in(const std::array<std::string_view, Count>& names, uint32_t number) {
  return number < Count ? names[number] : std::string_view();
}

std::string severity_text(uint32_t number) {
  constexpr std::array<std::string_view, 6> levels = {"Trace", "Debug", "Info",
                                                      "Warn",  "Error", "Fatal"};
  if (number == 0) return "Unspecified";
  if (number > levels.size() * 4) return "";
  const uint32_t step = (number - 1) % 4;
  return std::string(levels[(number - 1) / 4]) + (step == 0 ? "" : std::to_string(step + 1));
}

std::string_view temporality_text(otlp::Temporality temporality) {
  constexpr std::array<std::string_view, 3> names = {"Unspecified", "Delta", "Cumulative"};
  return name_in(names, static_cast<uint32_t>(temporality));
}

std::string value_with_type(const otlp::AnyValue& value) {
  constexpr std::array<std::string_view, 8> names = {"Empty",  "Str",   "Bool", "Int",
                                                     "Double", "Slice", "Map",  "Bytes"};
  return fmt::format("{}({})", names[static_cast<size_t>(value.kind())], value.to_text());
}

class Writer {
 public:
  explicit Writer(OutputBudget& budget) : out_(budget) {}

  std::string take() { return out_.take().append(fits_ ? "" : rest_too_long); }

  template <class... Arguments>
  void line(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    fits_ = fits_ && out_.add(fmt::format(format, std::forward<Arguments>(arguments)...) + '\n');
  }

  void attributes(std::string_view header, const otlp::Attributes& attributes,
                  std::string_view indent = "") {
    if (attributes.empty()) return;
    line("{}:", header);
    for (const otlp::KeyValue& pair : attributes) {
      line("{}     -> {}: {}", indent, pair.key, value_with_type(pair.value));
    }
  }

  void scope(const otlp::Scope& scope) {
    line("InstrumentationScope {} {}", scope.name, scope.version);
    attributes("InstrumentationScope attributes", scope.attributes);
  }

  void item(const otlp::LogRecord& record, int number) {
    line("LogRecord #{}", number);
    line("ObservedTimestamp: {}", time_text(record.observed_time_unix_nano));
    line("Timestamp: {}", time_text(record.time_unix_nano));
    line("SeverityText: {}", record.severity_text);
    line("SeverityNumber: {}({})", severity_text(record.severity_number), record.severity_number);
    if (!record.event_name.empty()) line("EventName: {}", record.event_name);
    line("Body: {}", value_with_type(record.body));
    attributes("Attributes", record.attributes);
    line("Trace ID: {}", to_hex(record.trace_id));
    line("Span ID: {}", to_hex(record.span_id));
    line("Flags: {}", record.flags);
  }

  void item(const otlp::Span& span, int number) {
    constexpr std::array<std::string_view, 6> kinds = {"Unspecified", "Internal", "Server",
                                                       "Client",      "Producer", "Consumer"};
    constexpr std::array<std::string_view, 3> codes = {"Unset", "Ok", "Error"};
    const auto field = [this](std::string_view name, std::string_view value) {
      line("    {:<15}: {}", name, value);
    };
    line("Span #{}", number);
    field("Trace ID", to_hex(span.trace_id));
    field("Parent ID", to_hex(span.parent_span_id));
    field("ID", to_hex(span.span_id));
    field("Name", span.name);
    field("Kind", name_in(kinds, span.kind));
    if (!span.trace_state.empty()) field("TraceState", span.trace_state);
    field("Start time", time_text(span.start_time_unix_nano));
    field("End time", time_text(span.end_time_unix_nano));
    field("Status code", name_in(codes, span.status.read().code));
    field("Status message", span.status.read().message);
    field("DroppedAttributesCount", std::to_string(span.dropped_attributes_count));
    field("DroppedEventsCount", std::to_string(span.dropped_events_count));
    field("DroppedLinksCount", std::to_string(span.dropped_links_count));
    attributes("Attributes", span.attributes);
    events(span.events);
    links(span.links);
  }

  void item(const otlp::Metric& metric, int number) {
    constexpr std::array<std::string_view, 6> types = {
        "Empty", "Gauge", "Sum", "Histogram", "ExponentialHistogram", "Summary"};
    line("Metric #{}", number);
    line("Descriptor:");
    line("     -> Name: {}", metric.name);
    line("     -> Description: {}", metric.description);
    line("     -> Unit: {}", metric.unit);
    const otlp::MetricType type = otlp::type_of(metric);
    line("     -> DataType: {}", types[static_cast<size_t>(type)]);
    attributes("     -> Metadata", metric.metadata, "     ");
    if (type == otlp::MetricType::sum) {
      line("     -> IsMonotonic: {}", metric.sum.read().is_monotonic);
    }
    otlp::visit_data(metric, [&](const auto& data) {
      if (type != otlp::MetricType::gauge && type != otlp::MetricType::summary) {
        line("     -> AggregationTemporality: {}", temporality_text(data.read().temporality));
      }
      int point_number = 0;
      for (const auto& each : data.read().points) point(each.read(), point_number++);
    });
  }

 private:
  void events(const otlp::Messages<otlp::SpanEvent>& events) {
    if (events.empty()) return;
    line("Events:");
    int number = 0;
    for (const auto& lazy : events) {
      const otlp::SpanEvent& event = lazy.read();
      line("SpanEvent #{}", number++);
      line("     -> Name: {}", event.name);
      line("     -> Timestamp: {}", time_text(event.time_unix_nano));
      line("     -> DroppedAttributesCount: {}", event.dropped_attributes_count);
      attributes("     -> Attributes:", event.attributes, "     ");
    }
  }

  void links(const otlp::Messages<otlp::SpanLink>& links) {
    if (links.empty()) return;
    line("Links:");
    int number = 0;
    for (const auto& lazy : links) {
      const otlp::SpanLink& link = lazy.read();
      line("SpanLink #{}", number++);
      line("     -> Trace ID: {}", to_hex(link.trace_id));
      line("     -> ID: {}", to_hex(link.span_id));
      line("     -> TraceState: {}", link.trace_state);
      line("     -> DroppedAttributesCount: {}", link.dropped_attributes_count);
      attributes("     -> Attributes:", link.attributes, "     ");
    }
  }

  template <class Point>
  void head(std::string_view name, const Point& point, int number) {
    line("{} #{}", name, number);
    attributes("Data point attributes", point.attributes);
    line("StartTimestamp: {}", time_text(point.start_time_unix_nano));
    line("Timestamp: {}", time_text(point.time_unix_nano));
  }

  template <class Point>
  void totals(const Point& point) {
    line("Count: {}", point.count);
    if (point.sum) line("Sum: {:f}", *point.sum);
    if (point.min) line("Min: {:f}", *point.min);
    if (point.max) line("Max: {:f}", *point.max);
  }

  void number_value(std::string_view prefix, const otlp::NumberValue& value) {
    if (value.kind == otlp::NumberValue::Kind::integer) line("{}Value: {}", prefix, value.integer);
    if (value.kind == otlp::NumberValue::Kind::real) line("{}Value: {:f}", prefix, value.real);
  }

  void point(const otlp::NumberDataPoint& point, int number) {
    head("NumberDataPoints", point, number);
    number_value("", point.value);
    exemplars(point.exemplars);
  }

  void point(const otlp::HistogramDataPoint& point, int number) {
    head("HistogramDataPoints", point, number);
    totals(point);
    for (uint32_t i = 0; i < point.explicit_bounds.size(); ++i) {
      line("ExplicitBounds #{}: {:f}", i, point.explicit_bounds[i]);
    }
    for (uint32_t i = 0; i < point.bucket_counts.size(); ++i) {
      line("Buckets #{}, Count: {}", i, point.bucket_counts[i]);
    }
    exemplars(point.exemplars);
  }

  void point(const otlp::ExponentialHistogramDataPoint& point, int number) {
    head("ExponentialHistogramDataPoints", point, number);
    totals(point);
    const double factor = std::ldexp(std::log(2.0), -point.scale);
    const auto bound = [factor](int32_t offset, uint32_t i) {
      return std::exp((offset + static_cast<double>(i)) * factor);
    };
    const otlp::ExponentialBuckets& negative = point.negative.read();
    for (uint32_t i = negative.bucket_counts.size(); i-- > 0;) {
      line("Bucket [{:f}, {:f}), Count: {}", -bound(negative.offset, i + 1),
           -bound(negative.offset, i), negative.bucket_counts[i]);
    }
    if (point.zero_count != 0) line("Bucket [0, 0], Count: {}", point.zero_count);
    const otlp::ExponentialBuckets& positive = point.positive.read();
    for (uint32_t i = 0; i < positive.bucket_counts.size(); ++i) {
      line("Bucket ({:f}, {:f}], Count: {}", bound(positive.offset, i),
           bound(positive.offset, i + 1), positive.bucket_counts[i]);
    }
    exemplars(point.exemplars);
  }

  void point(const otlp::SummaryDataPoint& point, int number) {
    head("SummaryDataPoints", point, number);
    line("Count: {}", point.count);
    line("Sum: {:f}", point.sum);
    int quantile_number = 0;
    for (const auto& quantile : point.quantile_values) {
      line("QuantileValue #{}: Quantile {:f}, Value {:f}", quantile_number++,
           quantile.read().quantile, quantile.read().value);
    }
  }

  void exemplars(const otlp::Messages<otlp::Exemplar>& exemplars) {
    if (exemplars.empty()) return;
    line("Exemplars:");
    int number = 0;
    for (const auto& lazy : exemplars) {
      const otlp::Exemplar& exemplar = lazy.read();
      line("Exemplar #{}", number++);
      line("     -> Trace ID: {}", to_hex(exemplar.trace_id));
      line("     -> Span ID: {}", to_hex(exemplar.span_id));
      line("     -> Timestamp: {}", time_text(exemplar.time_unix_nano));
      number_value("     -> ", exemplar.value);
      attributes("     -> FilteredAttributes", exemplar.filtered_attributes, "     ");
    }
  }

  OutputText out_;
  bool fits_ = true;
};

// Grafana Alloy calls the same things differently from signal to signal.
struct Titles {
  std::string_view resource;
  std::string_view scope;
};

template <class Item>
std::string full_of(std::string_view encoded, Titles titles, OutputBudget& budget) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  Writer writer(budget);
  int resource_number = 0;
  for (const auto& lazy_resource : telemetry.read().resources) {
    const auto& resource = lazy_resource.read();
    writer.line("{} #{}", titles.resource, resource_number++);
    writer.line("Resource SchemaURL: {}", resource.schema_url);
    writer.attributes("Resource attributes", resource.resource.read().attributes);
    int scope_number = 0;
    for (const auto& lazy_scope : resource.scopes) {
      const auto& scope = lazy_scope.read();
      writer.line("{} #{}", titles.scope, scope_number++);
      writer.line("{} SchemaURL: {}", titles.scope, scope.schema_url);
      writer.scope(scope.scope.read());
      int number = 0;
      for (const auto& item : scope.items) writer.item(item.read(), number++);
    }
  }
  return writer.take();
}

}  // namespace

std::string full_text(otlp::Signal signal, std::string_view encoded, OutputBudget& budget) {
  switch (signal) {
    case otlp::Signal::traces:
      return full_of<otlp::Span>(encoded, {"ResourceSpans", "ScopeSpans"}, budget);
    case otlp::Signal::metrics:
      return full_of<otlp::Metric>(encoded, {"ResourceMetrics", "ScopeMetrics"}, budget);
    case otlp::Signal::logs:
      return full_of<otlp::LogRecord>(encoded, {"ResourceLog", "ScopeLogs"}, budget);
  }
  return {};
}

}  // namespace alloy::otelcol::exporter_debug
