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

// Returns how many samples like those of the batch take about `bytes` while they are converted.
size_t samples_within(uint64_t bytes, const MetricBatch& batch, const SeriesStore& store);

// The Collector's rules make an ordinary metric of `otel_scope_info`.
enum class ScopeInfo : unsigned char { describes_scope, is_metric };

struct PieceSizes {
  size_t samples = 0;
  size_t whole_metric_max = 0;  // Processors may add up the points of a metric.
};

// A point always stays whole, and each piece describes its resources.
std::vector<BatchPiece> divide(const MetricBatch& batch, const SeriesStore& store, PieceSizes sizes,
                               ScopeInfo scope_info);

}  // namespace alloy::otelcol::receiver_prometheus
