// The discovery metrics of the operator components, with the names of Prometheus' discovery
// manager.
#pragma once

#include <set>
#include <string>

#include "base/clock.h"
#include "base/metrics.h"

namespace alloy::prometheus::operators {

class DiscoveryMetrics {
 public:
  DiscoveryMetrics(MetricRegistry& registry, std::string component_id);

  // Counts an update of targets from a source.
  void count_received() { received_.add(); }
  // To report all jobs, call begin(), then set_targets() for each job, and then end().
  void begin() { current_.clear(); }
  void set_targets(const std::string& job, size_t count, WallTime now);
  void end();

 private:
  MetricLabels labels_of(const std::string& job) const;

  MetricRegistry& registry_;
  const std::string component_id_;
  Counter& received_;
  Counter& sent_;
  std::set<std::string> known_;    // The jobs that currently have metric series.
  std::set<std::string> current_;  // Jobs reported since begin().
};

}  // namespace alloy::prometheus::operators
