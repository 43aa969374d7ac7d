#include "components/otelcol/exporter/prometheus/label_cost.h"

#include <algorithm>

#include "components/otelcol/exporter/prometheus/ordered_samples.h"

namespace alloy::otelcol::exporter_prometheus {
namespace {

// Counts the points that get labels, and the series that they become at least.
struct LabelledPoints {
  size_t points = 0;
  size_t series = 0;

  void add(const otlp::Metric& metric, const Arguments& arguments) {
    const auto is_cumulative = [](const auto& data) {
      return data.exists() && data.read().temporality == otlp::Temporality::cumulative;
    };
    const size_t before = points;
    if (metric.gauge.exists()) {
      points += metric.gauge.read().points.size();
    } else if (is_cumulative(metric.sum)) {
      points += metric.sum.read().points.size();
    } else if (is_cumulative(metric.histogram)) {
      points += metric.histogram.read().points.size();
      if (!arguments.convert_classic_histograms_to_nhcb)
        for (const auto& point : metric.histogram.read().points)
          series +=
              1 + std::min(point.read().bucket_counts.size(), point.read().explicit_bounds.size());
    } else if (is_cumulative(metric.exponential_histogram)) {
      points += metric.exponential_histogram.read().points.size();
    } else if (metric.summary.exists()) {
      points += metric.summary.read().points.size();
      for (const auto& point : metric.summary.read().points)
        series += 1 + point.read().quantile_values.size();
    }
    series += points - before;
  }
};

}  // namespace

// Label texts are stored once for all series, so they cost time but little memory. They are sent
// with each series, though, so bytes beyond a realistic size count in full.
size_t cost_of_series(size_t label_bytes) {
  constexpr size_t reads_per_copy = 16;
  constexpr size_t usual_bytes_max = 32 << 10;  // A Java class path alone can have tens of KiB.
  const size_t usual = std::min(label_bytes, usual_bytes_max);
  return sizeof(OfferedSample) + usual / reads_per_copy + label_bytes - usual;
}

Result<> check_resource_labels(const otlp::Telemetry<otlp::Metric>& metrics,
                               const Arguments& arguments, otlp::RequestBudget budget) {
  if (!arguments.resource_to_telemetry_conversion) return {};
  for (const auto& resource : metrics.resources) {
    LabelledPoints count;
    for (const auto& scope : resource.read().scopes)
      for (const auto& metric : scope.read().items) count.add(metric.read(), arguments);
    const otlp::Attributes& attributes = resource.read().resource.read().attributes;
    size_t label_bytes = 0;
    for (const otlp::KeyValue& pair : attributes) {
      label_bytes += pair.key.size() + sizeof(Label);
      if (pair.value.is(otlp::AnyKind::text)) label_bytes += pair.value.as_text().size();
    }
    budget.add_bytes(count.points * otlp::bytes_of(attributes) +
                     count.series * cost_of_series(label_bytes));
  }
  return budget.check();
}

}  // namespace alloy::otelcol::exporter_prometheus
