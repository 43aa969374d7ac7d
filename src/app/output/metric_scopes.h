// The label otel_scope_name of metrics that OpenTelemetry's components have about themselves.
// Dashboards for collectors group by it.
#pragma once

#include <string>
#include <string_view>

#include "base/metrics.h"

namespace alloy::app {

// The library whose metrics these are, and how firmly it promises to keep them ("Alpha").
struct MetricScope {
  std::string_view prefix;  // Of the metrics' names.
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
  // Those of the last metric, as the next one usually has the same.
  std::string name_;
  const MetricScope* scope_ = nullptr;
  std::string help_;
  MetricLabels labels_;  // The constant ones, and the scope behind them.
};

}  // namespace alloy::app
