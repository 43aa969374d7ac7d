// Metrics as Splunk's events of type "metric": each value an event with its dimensions.
#include <cmath>
#include <unordered_map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/exporter/splunkhec/fields.h"
#include "signals/otlp/points.h"
#include "text/number_text.h"
#include "wire/float_text.h"

namespace alloy::otelcol::exporter_splunkhec {
namespace {

constexpr std::string_view metric_event = R"("metric")";

// Splunk knows infinities and NaN as texts.
std::string json_number(double value) {
  if (!std::isfinite(value)) return json_text(format_double(value));
  std::string text;
  append_json_number(value, text);
  return text;
}

std::string json_number(const otlp::NumberValue& value) {
  return value.kind == otlp::NumberValue::Kind::integer ? std::to_string(value.integer)
                                                        : json_number(value.as_real());
}

// One value of a data point.
struct NamedValue {
  std::string suffix;          // Appended to the metric's name.
  std::string value;           // The value as JSON.
  std::string dimension = {};  // An optional dimension besides the point's own.
  std::string dimension_value = {};
};

std::vector<NamedValue> values_of(const otlp::NumberDataPoint& point) {
  if (point.value.kind == otlp::NumberValue::Kind::none) return {};
  return {{"", json_number(point.value)}};
}

// Returns the point's sum, if it has one, and its count.
template <class Point>
std::vector<NamedValue> totals_of(const Point& point, std::optional<double> sum) {
  std::vector<NamedValue> values;
  if (sum && !std::isnan(*sum)) {
    values.push_back({"_sum", json_number(*sum)});
  }
  values.push_back({"_count", std::to_string(point.count)});
  return values;
}

std::vector<NamedValue> values_of(const otlp::HistogramDataPoint& point) {
  std::vector<NamedValue> values = totals_of(point, point.sum);
  if (point.bucket_counts.size() != point.explicit_bounds.size() + 1) return values;
  uint64_t total = 0;
  for (uint32_t i = 0; i < point.bucket_counts.size(); ++i) {
    total += point.bucket_counts[i];
    values.push_back({"_bucket", std::to_string(total), "le",
                      i < point.explicit_bounds.size()
                          ? wire::format_float(point.explicit_bounds[i])
                          : std::string("+Inf")});
  }
  return values;
}

// Splunk has no exponential histograms, so they are converted to explicit buckets.
std::vector<NamedValue> values_of(const otlp::ExponentialHistogramDataPoint& point) {
  std::vector<NamedValue> values = totals_of(point, point.sum);
  const double base = std::exp2(std::exp2(-static_cast<double>(point.scale)));
  uint64_t total = 0;
  const auto add = [&](double bound, uint64_t count) {
    if (count == 0) return;
    total += count;
    values.push_back({"_bucket", std::to_string(total), "le", wire::format_float(bound)});
  };
  const otlp::ExponentialBuckets& negative = point.negative.read();
  for (uint32_t i = negative.bucket_counts.size(); i > 0; --i) {
    add(-std::pow(base, negative.offset + static_cast<double>(i) - 1),
        negative.bucket_counts[i - 1]);
  }
  add(point.zero_threshold, point.zero_count);
  const otlp::ExponentialBuckets& positive = point.positive.read();
  for (uint32_t i = 0; i < positive.bucket_counts.size(); ++i) {
    add(std::pow(base, positive.offset + static_cast<double>(i) + 1), positive.bucket_counts[i]);
  }
  values.push_back({"_bucket", std::to_string(point.count), "le", "+Inf"});
  return values;
}

std::vector<NamedValue> values_of(const otlp::SummaryDataPoint& point) {
  std::vector<NamedValue> values = totals_of(point, point.sum);
  for (const auto& quantile : point.quantile_values) {
    std::string text;
    append_fixed(quantile.read().quantile, text);
    values.push_back({"_" + text, json_number(quantile.read().value), "qt",
                      wire::format_float(quantile.read().quantile)});
  }
  return values;
}

constexpr std::string_view type_name(otlp::MetricType type) {
  constexpr std::array<std::string_view, 6> names = {
      "Empty", "Gauge", "Sum", "Histogram", "ExponentialHistogram", "Summary"};
  return names[static_cast<size_t>(type)];
}

// Collects events. If values are joined, those with the same time and dimensions make one event,
// whatever their metrics.
class MetricEvents {
 public:
  MetricEvents(bool joins, OutputBudget& budget) : joins_(joins), budget_(budget) {}

  void add(const Origin& origin, uint64_t time, const Fields& dimensions, std::string_view name,
           const std::vector<NamedValue>& values) {
    size_t bytes = sizeof(Event) + origin.bytes() + name.size();
    for (const auto& [key, text] : dimensions)
      bytes += sizeof(Fields::value_type) + key.size() + text.size();
    size_t items = 1;  // Only the first event of a point is counted.
    for (const NamedValue& value : values) {
      if (!budget_.take(bytes)) return;
      Fields fields = dimensions;
      if (!value.dimension.empty()) fields[value.dimension] = json_text(value.dimension_value);
      size_t place = events_.size();
      if (joins_) place = places_.try_emplace(origin.event(time, "", fields), place).first->second;
      if (place == events_.size()) events_.push_back({origin, time, std::move(fields), 0});
      events_[place].fields[fmt::format("metric_name:{}{}", name, value.suffix)] = value.value;
      events_[place].items += std::exchange(items, 0);
    }
  }

  void move_to(OutputList<HecEvent>& out) const {
    for (const Event& event : events_) {
      const bool fits = out.add({.json = event.origin.event(event.time, metric_event, event.fields),
                                 .token = event.origin.token(),
                                 .items = event.items});
      if (!fits) return;
    }
  }

 private:
  struct Event {
    Origin origin;
    uint64_t time;
    Fields fields;
    size_t items;
  };

  const bool joins_;
  OutputBudget& budget_;
  std::vector<Event> events_;
  std::unordered_map<std::string, size_t> places_;  // Event indexes, by all fields but the values.
};

}  // namespace

void add_metric_events(std::string_view encoded, const EventSettings& settings,
                       OutputList<HecEvent>& out) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(encoded, scratch);
  MetricEvents events(settings.joins_metrics, out.budget());
  for (const auto& resource : metrics.read().resources) {
    Fields common;
    Origin origin(settings, out.budget());
    origin.take(resource.read().resource.read().attributes, Origin::Values::texts, common);
    for (const auto& scope : resource.read().scopes) {
      for (const auto& item : scope.read().items) {
        const otlp::Metric& metric = item.read();
        otlp::visit_data(metric, [&](const auto& data) {
          for (const auto& point : data.read().points) {
            if ((point.read().flags & otlp::no_recorded_value) != 0) continue;
            if (out.budget().is_exceeded()) return;
            Fields fields = common;
            for (const otlp::KeyValue& pair : point.read().attributes) {
              fields[std::string(pair.key)] = json_text(pair.value.to_text());
            }
            fields["metric_type"] = json_text(type_name(otlp::type_of(metric)));
            events.add(origin, point.read().time_unix_nano, fields, metric.name,
                       values_of(point.read()));
          }
        });
      }
    }
  }
  events.move_to(out);
}

}  // namespace alloy::otelcol::exporter_splunkhec
