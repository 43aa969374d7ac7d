// Adds the flow counters to /metrics: what each component takes, sends, holds, refuses and loses,
// under the same names for all components. An alert on these names also covers components that are
// added later.
#pragma once

#include "base/metrics.h"
#include "services/pages/flow_counts.h"

namespace alloy::pages {

// Passes all metrics on, and notes those that count data.
class FlowCounterSink final : public MetricSink {
 public:
  explicit FlowCounterSink(MetricSink& out) : out_(out) {}
  using MetricSink::add;
  void add(const MetricView& metric) override;
  // Writes the flow counters.
  void finish();

 private:
  MetricSink& out_;
  FlowSink flows_{FlowSink::Zeros::kept};
};

}  // namespace alloy::pages
