// Divides a scrape or a push that is too large to be converted at once.
#pragma once

#include <vector>

#include "signals/metrics/metric_batch.h"
#include "signals/series.h"

namespace alloy::otelcol::receiver_prometheus {

// A piece holds indexes into the batch, since copies of all samples would take too much memory.
struct BatchPiece {
  std::vector<uint32_t> samples;
  std::vector<uint32_t> histograms;
  std::vector<uint32_t> exemplars;
  std::vector<uint32_t> created;
};

template <class Item>
std::vector<Item> items_at(std::span<const Item> items, std::span<const uint32_t> positions) {
  std::vector<Item> chosen;
  chosen.reserve(positions.size());
  for (const uint32_t position : positions) chosen.push_back(items[position]);
  return chosen;
}

// Returns about what the points of the batch take while they are converted. Each has a copy of its
// labels, so this can be thousands of times the size of a request.
uint64_t bytes_of_points(const MetricBatch& batch, const SeriesStore& store);

// Returns how many samples like those of the batch take about `bytes` while they are converted.
size_t samples_within(uint64_t bytes, const MetricBatch& batch, const SeriesStore& store);

// Under the Collector's rules, `otel_scope_info` is an ordinary metric.
enum class ScopeInfo : unsigned char { describes_scope, is_metric };

struct PieceSizes {
  size_t samples = 0;
  size_t whole_metric_max = 0;  // Metrics up to this size stay whole: processors may sum them.
  // A piece whose points take more than twice this much is divided further, also by time.
  uint64_t bytes = UINT64_MAX;
};

// A point always stays whole, and each piece describes its resources.
std::vector<BatchPiece> divide(const MetricBatch& batch, const SeriesStore& store, PieceSizes sizes,
                               ScopeInfo scope_info);

}  // namespace alloy::otelcol::receiver_prometheus
