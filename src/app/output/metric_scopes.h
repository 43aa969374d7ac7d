// The label otel_scope_name of metrics that OpenTelemetry's components have about themselves.
// Dashboards for collectors group by it.
#pragma once

#include <string>
#include <string_view>

#include "base/metrics.h"

namespace alloy::app {

// The library that a metric comes from, and the metric's stability level ("Alpha").
struct MetricScope {
  std::string_view prefix;  // The common prefix of the metrics' names.
  std::string_view name;
  std::string_view stability;
};

// Null for metrics that have no scope.
const MetricScope* scope_of_metric(std::string_view name);

// Passes metrics on with their scope, and with its stability behind the help text.
class ScopedMetricSink final : public MetricSink {
 public:
  explicit ScopedMetricSink(MetricSink& out) : out_(out) {}
  using MetricSink::add;
  void add(const MetricView& metric) override;

 private:
  void look_up(const MetricView& metric);

  MetricSink& out_;
  // These members cache the last metric's details, as the next usually has the same.
  std::string name_;
  const MetricScope* scope_ = nullptr;
  std::string help_;
  MetricLabels labels_;  // The constant labels, followed by the scope's label.
};

}  // namespace alloy::app
