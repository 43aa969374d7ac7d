#include "components/prometheus/shared/mapped_batch.h"

#include <algorithm>

namespace alloy::prometheus {

template <class Item>
void MappedBatch::map_items(std::span<const Item> items, RelabelCache& cache,
                            std::vector<Item>& out) {
  for (const Item& item : items) {
    const Series* const series = cache.find(*item.series);
    if (series == nullptr && cache.counts().refusals > refusals_max_) return;
    if (series == nullptr) continue;
    out.emplace_back(item).series = series;
    if (series != item.series) changes_.push_back({.after = series, .before = item.series});
  }
}

RelabelCache::Counts MappedBatch::assign(const MetricBatch& batch, RelabelCache& cache) {
  changes_.clear();
  samples_.clear();
  histograms_.clear();
  exemplars_.clear();
  created_.clear();
  metadata_.clear();
  const uint64_t refusals_before = cache.counts().refusals;
  refusals_max_ = batch.delivery ? refusals_before : UINT64_MAX;
  const size_t reports = std::min(current_batch_facts().reports.size(), batch.samples.size());
  map_items(batch.samples.first(batch.samples.size() - reports), cache, samples_);
  map_items(batch.histograms, cache, histograms_);
  // A scrape ends with `up` and its other reports, without which alerts would miss the target.
  cache.spare(true);
  map_items(batch.samples.last(reports), cache, samples_);
  cache.spare(false);
  const RelabelCache::Counts counts = cache.counts();
  refused_ = counts.refusals - refusals_before;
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

MappingRelay::MappingRelay(const Options& component, SeriesStore& store)
    : SamplesRelay(component),
      cache_(store, {.logger = component.logger}),
      metrics_(component.metrics) {}

void MappingRelay::forget_unused() {
  const MutexLock lock(mutex_);
  cache_.mark_unused();
  if (in_flight_ == 0) cache_.release_forgotten();
  note_cache_size();
}

Result<> MappingRelay::take(const MetricBatch& batch) {
  std::unique_ptr<MappedBatch> mapped;
  RelabelCache::BatchEnd end;
  Result<> result;
  {
    const MutexLock lock(mutex_);
    if (free_.empty()) free_.push_back(std::make_unique<MappedBatch>());
    mapped = std::move(free_.back());
    free_.pop_back();
    ++in_flight_;
    map(batch, *mapped);
    end = cache_.end_batch();
    if (batch.delivery) result = end.room;
    // The next attempt gets the room of earlier batches, whose series may never come again.
    if (!result) cache_.forget_large();
    note_cache_size();
  }
  if (!end.room) count_refusal(batch, *mapped);
  MetricBatch out = mapped->batch();
  out.delivery = batch.delivery;
  if (result && passes_on(out)) {
    const RelabelledScope scope = mapped->scope();
    result = pass_on(out);
  }

  const MutexLock lock(mutex_);
  if (--in_flight_ == 0) cache_.release_forgotten();
  free_.push_back(std::move(mapped));
  return result;
}

// These metrics only appear after a refusal, since Grafana Alloy doesn't have them.
void MappingRelay::count_refusal(const MetricBatch& batch, const MappedBatch& mapped) {
  if (batch.delivery) {
    metrics_
        .counter("alloy_relabel_batches_refused_total",
                 "Batches that went back to their source, because new series were refused.")
        .add();
  } else {
    metrics_
        .counter("alloy_relabel_samples_shed_total",
                 "Samples of refused new series, from sources that can't wait.",
                 flow::lost(flow::metrics), {{"reason", "memory"}})
        .add(static_cast<double>(mapped.refused()));
  }
}

}  // namespace alloy::prometheus
