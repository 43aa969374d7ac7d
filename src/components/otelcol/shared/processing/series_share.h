// Limits a connector's series to a share of the memory limit. That includes their memory
// downstream: a Prometheus writer keeps a series per bucket for as long as the connector sends it.
#pragma once

#include "base/memory/memory_budget.h"
#include "component/component.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol {

class SeriesShare {
 public:
  // The connector states what one of its series costs, since only it knows its buckets.
  struct Size {
    size_t own_bytes = 0;
    size_t prometheus_series = 0;
  };

  SeriesShare() = default;
  // The component may use the memory limit divided by `parts`.
  SeriesShare(const Options& component, const OutputArguments& output, uint64_t parts, Size size);

  bool is_used_up(size_t series, size_t further_bytes);

 private:
  MemoryBudget* memory_ = nullptr;
  uint64_t bytes_max_ = UINT64_MAX;
  size_t series_bytes_ = 0;
  size_t reached_bytes_ = 0;
};

}  // namespace alloy::otelcol
