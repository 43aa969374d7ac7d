// The metrics that otelcol.processor.tail_sampling has about its traces as a whole.
#pragma once

#include "base/metrics.h"

namespace alloy::otelcol::tail_sampling {

struct SamplingMetrics {
  explicit SamplingMetrics(MetricRegistry& metrics);

  // The following metrics count traces, not spans.
  Gauge& in_memory;
  Gauge& on_disk;
  Counter& received;
  Counter& too_early;
  Counter& too_large;
  // The following metrics count spans rather than traces.
  Counter& late_kept;
  Counter& late_dropped;
  Gauge& waiting_spans;
  Counter& unsampled_spans;
  Counter& too_large_spans;
  Counter& too_early_spans;
  Counter& unreadable_spans;
  Counter& abandoned_spans;
  Histogram& decision_time;
};

}  // namespace alloy::otelcol::tail_sampling
