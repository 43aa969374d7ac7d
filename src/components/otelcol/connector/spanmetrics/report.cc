#include "components/otelcol/connector/spanmetrics/report.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

namespace alloy::otelcol::spanmetrics {

using otlp::Lazy;
using otlp::Metric;

size_t Report::make_batch(Resources& resources) {
  scratch_.reset();
  points_ = bytes_ = 0;
  const auto root = Lazy<otlp::Telemetry<Metric>>::create(scratch_);
  for (auto each = resources.lower_bound(resource_); each != resources.end(); ++each) {
    if (each->first != resource_) {
      resource_ = each->first;
      stage_ = Stage::calls;
      series_ = {};
    }
    const auto scope = Scope::create(scratch_);
    scope.edit().scope = Lazy<otlp::Scope>::create(scratch_);
    scope.edit().scope.edit().name = "spanmetricsconnector";
    add_metrics(each->second, scope);
    if (!scope.read().items.empty()) {
      const auto resource = Lazy<otlp::ResourceItems<Metric>>::create(scratch_);
      resource.edit().resource = Lazy<otlp::Resource>(each->second.resource, scratch_);
      resource.edit().scopes.push_back(scratch_, scope);
      root.edit().resources.push_back(scratch_, resource);
    }
    if (stage_ != Stage::done) break;
  }
  batch_.clear();
  root.append_to(batch_);
  return points_;
}

// A batch is copied several times on its way, so long attributes and many buckets end it early.
bool Report::is_full() const {
  constexpr size_t batch_bytes_max = 16 << 20;
  return points_ >= options_.points_max || bytes_ >= batch_bytes_max;
}

// Adds the metrics for calls, durations and events in this order, until the batch is full.
void Report::add_metrics(ResourceMetrics& metrics, const Scope& scope) {
  if (stage_ == Stage::calls) add_metric("calls", metrics.calls, scope);
  if (stage_ == Stage::durations && arguments_.histogram.disable) stage_ = Stage::events;
  if (stage_ == Stage::durations) add_metric("duration", metrics.durations, scope);
  if (stage_ == Stage::events && !arguments_.events.enabled) stage_ = Stage::done;
  if (stage_ == Stage::events) add_metric("events", metrics.events, scope);
}

// Adds the points of one metric, and moves on to the next if all of them fit the batch.
template <class Kind>
void Report::add_metric(std::string_view name, SeriesMap<Kind>& series, const Scope& scope) {
  auto each = series.lower_bound(series_);
  if (each != series.end() && is_full()) return;
  const auto metric = Lazy<Metric>::create(scratch_);
  const std::string& space = arguments_.name_space;
  metric.edit().name =
      space.empty() ? name : scratch_.keep(std::string_view(fmt::format("{}.{}", space, name)));
  if constexpr (std::is_same_v<Kind, CountSeries>) {
    metric.edit().sum = Lazy<otlp::Sum>::create(scratch_);
    metric.edit().sum.edit().temporality = temporality();
    metric.edit().sum.edit().is_monotonic = true;
  } else {
    metric.edit().unit = arguments_.histogram.unit;
  }
  for (; each != series.end() && !is_full(); ++each, ++points_) {
    add_point(each->second, metric);
    bytes_ += each->second.attributes->size();
  }
  scope.edit().items.push_back(scratch_, metric);
  if (each != series.end()) {
    series_ = each->first;
    return;
  }
  series_ = {};
  stage_ = static_cast<Stage>(std::to_underlying(stage_) + 1);
}

// Totals begin at 0, so rates include the first calls.
void Report::add_point(CountSeries& series, const Lazy<Metric>& metric) {
  const bool is_first =
      !std::exchange(series.was_sent, true) && !arguments_.is_delta() && !options_.is_last;
  series.owes_count = is_first;
  const Lazy<otlp::NumberDataPoint> point(*series.attributes, scratch_);
  point.edit().start_time_unix_nano = series.start;
  point.edit().time_unix_nano = std::max(series.start, options_.time_unix_nano);
  point.edit().value = otlp::NumberValue::of(is_first ? int64_t{0} : series.count);
  point.edit().exemplars = take_exemplars(series);
  metric.edit().sum.edit().points.push_back(scratch_, point);
}

void Report::add_point(DurationSeries& series, const Lazy<Metric>& metric) {
  otlp::HistogramDataPoint common;
  common.attributes = Lazy<otlp::NumberDataPoint>(*series.attributes, scratch_).read().attributes;
  common.start_time_unix_nano = series.start;
  common.time_unix_nano = std::max(series.start, options_.time_unix_nano);
  common.exemplars = take_exemplars(series);
  bytes_ += series.durations.point_bytes(arguments_.program->shape);
  series.durations.append_to(metric, arguments_.program->shape, temporality(), common, scratch_);
}

otlp::Messages<otlp::Exemplar> Report::take_exemplars(Series& series) {
  otlp::Messages<otlp::Exemplar> exemplars;
  const auto encoded = std::move(series.exemplars);
  if (!encoded) return exemplars;
  for (const std::string_view each : *encoded)
    exemplars.push_back(scratch_, Lazy<otlp::Exemplar>(scratch_.keep(each), scratch_));
  return exemplars;
}

otlp::Temporality Report::temporality() const {
  return arguments_.is_delta() ? otlp::Temporality::delta : otlp::Temporality::cumulative;
}

}  // namespace alloy::otelcol::spanmetrics
