// Every metric the program has about itself: what /metrics and prometheus.exporter.self show.
#pragma once

#include <functional>
#include <vector>

#include "base/metrics.h"

namespace alloy {

class SelfMetrics {
 public:
  virtual ~SelfMetrics() = default;
  // Returns all metrics. It is fast and thread-safe.
  virtual MetricFamilies collect() const = 0;
  // Like collect(), but passes the metrics to a sink without keeping them.
  virtual void write(MetricSink& sink) const { sink.add(collect()); }
  // Returns at least the metrics that belong to no component, such as alloy_build_info.
  virtual MetricFamilies collect_of_process() const { return collect(); }
};

}  // namespace alloy
