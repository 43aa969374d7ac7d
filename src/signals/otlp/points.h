// The data points of a metric, whatever their kind.
#pragma once

#include <type_traits>

#include "signals/otlp/messages.h"

namespace alloy::otlp {

// Calls `visit(data)` with the metric's Lazy<MetricData<Point>>, if it has any; returns whether.
template <class Visit>
bool visit_data(const Metric& metric, const Visit& visit) {
  if (metric.gauge.exists()) {
    visit(metric.gauge);
  } else if (metric.sum.exists()) {
    visit(metric.sum);
  } else if (metric.histogram.exists()) {
    visit(metric.histogram);
  } else if (metric.exponential_histogram.exists()) {
    visit(metric.exponential_histogram);
  } else if (metric.summary.exists()) {
    visit(metric.summary);
  } else {
    return false;
  }
  return true;
}

// Returns the member of `into` that corresponds to `data`, which is a member of `from`.
template <class Data>
Lazy<Data>& same_data_of(Metric& into, const Metric& from, const Lazy<Data>& data) {
  if constexpr (std::is_same_v<Data, Gauge>) {
    return &data == &from.gauge ? into.gauge : into.sum;
  } else if constexpr (std::is_same_v<Data, Histogram>) {
    return into.histogram;
  } else if constexpr (std::is_same_v<Data, ExponentialHistogram>) {
    return into.exponential_histogram;
  } else {
    return into.summary;
  }
}

inline uint32_t count_points(const Metric& metric) {
  uint32_t count = 0;
  visit_data(metric, [&](const auto& data) { count = data.read().points.size(); });
  return count;
}

// The enumerators have the same values as the metric types in OTTL.
enum class MetricType : uint8_t { none, gauge, sum, histogram, exponential_histogram, summary };

inline MetricType type_of(const Metric& metric) {
  if (metric.gauge.exists()) return MetricType::gauge;
  if (metric.sum.exists()) return MetricType::sum;
  if (metric.histogram.exists()) return MetricType::histogram;
  if (metric.exponential_histogram.exists()) return MetricType::exponential_histogram;
  return metric.summary.exists() ? MetricType::summary : MetricType::none;
}

// Gauges and summaries have no temporality, even if a sender has written the field that sums have.
inline Temporality temporality_of(const Metric& metric) {
  Temporality found = Temporality::unspecified;
  if (metric.gauge.exists()) return found;
  visit_data(metric, [&](const auto& data) {
    if constexpr (!std::is_same_v<decltype(data), const Lazy<Summary>&>) {
      found = data.read().temporality;
    }
  });
  return found;
}

// A data point of any kind, borrowed.
class AnyPoint {
 public:
  AnyPoint() = default;
  explicit AnyPoint(const Lazy<NumberDataPoint>& point) : kind_(Kind::number), point_(&point) {}
  explicit AnyPoint(const Lazy<HistogramDataPoint>& point)
      : kind_(Kind::histogram), point_(&point) {}
  explicit AnyPoint(const Lazy<ExponentialHistogramDataPoint>& point)
      : kind_(Kind::exponential), point_(&point) {}
  explicit AnyPoint(const Lazy<SummaryDataPoint>& point) : kind_(Kind::summary), point_(&point) {}

  template <class Point>
  const Lazy<Point>* as() const {
    constexpr Kind kind = std::is_same_v<Point, NumberDataPoint>      ? Kind::number
                          : std::is_same_v<Point, HistogramDataPoint> ? Kind::histogram
                          : std::is_same_v<Point, SummaryDataPoint>   ? Kind::summary
                                                                      : Kind::exponential;
    return kind_ == kind ? static_cast<const Lazy<Point>*>(point_) : nullptr;
  }
  // Calls `visit(point)` with the data point as a Lazy of its actual type. A point must be set.
  template <class Visit>
  auto visit(const Visit& visit) const {
    if (const auto* point = as<NumberDataPoint>()) return visit(*point);
    if (const auto* point = as<HistogramDataPoint>()) return visit(*point);
    if (const auto* point = as<SummaryDataPoint>()) return visit(*point);
    return visit(*static_cast<const Lazy<ExponentialHistogramDataPoint>*>(point_));
  }
  const Attributes& attributes() const {
    return *visit([](const auto& point) { return &point.read().attributes; });
  }

 private:
  enum class Kind : uint8_t { none, number, histogram, exponential, summary };
  Kind kind_ = Kind::none;
  const void* point_ = nullptr;
};

}  // namespace alloy::otlp
