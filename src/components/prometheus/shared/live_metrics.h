// Shows the metrics that pass through a component to its watchers in the UI.
#pragma once

#include <memory>
#include <span>
#include <utility>

#include "component/component.h"
#include "services/live_debugging.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus {

class LiveMetrics {
 public:
  // Shows nothing where the program runs without live debugging.
  LiveMetrics(const Options& options, const SeriesStore& store);

  // The call costs next to nothing while nobody watches any component.
  bool is_watched() const { return channel_.is_watched(); }

  // Shows a line "sample: ts=..., labels={...}, value=..." for each sample.
  void show(const MetricBatch& batch) const;

  // The series before and after a change; null if it was dropped.
  using Change = std::pair<const Series*, const Series*>;
  // Shows a line "{...} => {...}" for each change.
  void show_changes(std::span<const Change> changes) const;

 private:
  LiveDebugging::Channel channel_;
  const SeriesStore* store_;
};

}  // namespace alloy::prometheus
