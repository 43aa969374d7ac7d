#include "components/prometheus/shared/mapped_batch.h"

namespace alloy::prometheus {

template <class Item>
void MappedBatch::map_items(std::span<const Item> items, RelabelCache& cache,
                            std::vector<Item>& out) {
  out.clear();
  for (const Item& item : items) {
    const Series* const series = cache.find(*item.series);
    if (series == nullptr) continue;
    out.emplace_back(item).series = series;
    if (series != item.series) changes_.push_back({.after = series, .before = item.series});
  }
}

RelabelCache::Counts MappedBatch::assign(const MetricBatch& batch, RelabelCache& cache) {
  changes_.clear();
  map_items(batch.samples, cache, samples_);
  map_items(batch.histograms, cache, histograms_);
  const RelabelCache::Counts counts = cache.counts();
  map_items(batch.exemplars, cache, exemplars_);
  map_items(batch.created, cache, created_);
  map_items(batch.metadata, cache, metadata_);
  source_ = batch.source;
  news_begin_ms_ = batch.news_begin_ms;
  for (const Sample& sample : batch.samples) {
    if (is_stale_marker(sample.value)) cache.forget(*sample.series);
  }
  return counts;
}

}  // namespace alloy::prometheus
