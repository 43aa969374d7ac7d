// Divides a scrape that is too large to be converted at once.
#pragma once

#include <vector>

#include "signals/metrics/metric_batch.h"
#include "signals/series.h"

namespace alloy::otelcol::receiver_prometheus {

struct BatchPiece {
  std::vector<Sample> samples;
  std::vector<HistogramSample> histograms;
};

// Returns pieces of about `samples_max`. A metric stays whole unless it is larger than that, since
// processors may add up its points. A point always does, and each piece describes its resources.
std::vector<BatchPiece> divide(const MetricBatch& batch, const SeriesStore& store,
                               size_t samples_max);

}  // namespace alloy::otelcol::receiver_prometheus
