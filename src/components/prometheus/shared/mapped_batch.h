// A copy of a batch with new labels, for components that relabel each series.
#pragma once

#include <vector>

#include "signals/batch_target.h"
#include "signals/relabel_cache.h"

namespace alloy::prometheus {

class MappedBatch {
 public:
  // Maps each series through the cache, whose mutex the caller holds, and leaves out dropped ones.
  // The result is valid until the cache's release_forgotten(). Returns the cache's counts as they
  // are after the samples and histograms.
  RelabelCache::Counts assign(const MetricBatch& batch, RelabelCache& cache);
  MetricBatch batch() const {
    return {.samples = samples_,
            .histograms = histograms_,
            .exemplars = exemplars_,
            .created = created_,
            .metadata = metadata_,
            .source = source_,
            .news_begin_ms = news_begin_ms_};
  }
  // Lets the sender's types and start times be found under the new labels, while the result lives.
  RelabelledScope scope() { return RelabelledScope(changes_); }

 private:
  template <class Item>
  void map_items(std::span<const Item> items, RelabelCache& cache, std::vector<Item>& out);

  std::vector<RelabelledScope::Change> changes_;
  std::vector<Sample> samples_;
  std::vector<HistogramSample> histograms_;
  std::vector<Exemplar> exemplars_;
  std::vector<CreatedTimestamp> created_;
  std::vector<SeriesMetadata> metadata_;
  const void* source_ = nullptr;
  int64_t news_begin_ms_ = INT64_MIN;
};

}  // namespace alloy::prometheus
