// The metrics of the configuration: alloy_config_*.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/metrics.h"

namespace alloy::runtime {

class ConfigMetrics {
  MetricRegistry registry_;  // Before the references into it.

 public:
  explicit ConfigMetrics(std::string cluster_name);

  // A configuration with this hash was tried; only reading and parsing count as success.
  void tried(const std::string& sha256, bool is_success, WallTime now);
  void set_successful(bool is_successful) { successful_.set(is_successful ? 1 : 0); }
  // A text that was parsed has failed later. Its gauge only exists until the next attempt.
  void note_refusal();
  void collect(MetricSink& out) const { registry_.collect(out); }

 private:
  std::string cluster_name_;
  MetricLabels hash_labels_;
  Gauge& successful_;
  Gauge& success_time_;
  Counter& failures_;
};

}  // namespace alloy::runtime
