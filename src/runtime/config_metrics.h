// The metrics of the configuration: alloy_config_*.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/metrics.h"

namespace alloy::runtime {

class ConfigMetrics {
  MetricRegistry registry_;  // Must be declared before the references to its metrics.

 public:
  explicit ConfigMetrics(std::string cluster_name);

  // Records a load attempt with this hash. Success may only mean that the text was read and parsed.
  void tried(const std::string& sha256, bool is_success, WallTime now);
  void set_successful(bool is_successful) { successful_.set(is_successful ? 1 : 0); }
  // Records that a load failed after parsing. The gauge for this only exists until the next
  // attempt, or forget_refusal().
  void note_refusal();
  void forget_refusal();
  void collect(MetricSink& out) const { registry_.collect(out); }

 private:
  std::string cluster_name_;
  MetricLabels hash_labels_;
  Gauge& successful_;
  Gauge& success_time_;
  Counter& failures_;
};

}  // namespace alloy::runtime
