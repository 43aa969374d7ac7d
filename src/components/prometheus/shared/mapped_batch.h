// A copy of a batch with new labels, and the receiver of components that relabel each series.
#pragma once

#include <memory>
#include <vector>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "signals/batch_target.h"
#include "signals/relabel_cache.h"

namespace alloy::prometheus {

class MappedBatch {
 public:
  // Maps each series through the cache, whose mutex the caller holds, and leaves out dropped and
  // refused ones. A batch that its source can offer again is given up at the first refusal. The
  // result is valid as long as those of the cache. Returns the cache's counts as they are after the
  // samples and histograms.
  RelabelCache::Counts assign(const MetricBatch& batch, RelabelCache& cache);
  // Returns the number of samples and histograms that the cache has refused.
  size_t refused() const { return refused_; }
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
  uint64_t refusals_max_ = 0;  // Mapping ends when the cache counts more refusals than this.
  size_t refused_ = 0;
};

// Passes batches on with the labels that its cache gives them. If the cache refuses series, a
// source that can wait gets its batch back. Other batches go on without these series, which are
// counted.
class MappingRelay : public outgoing::SamplesRelay {
 public:
  // The metrics belong to the component; close() comes before they go.
  MappingRelay(const Options& component, SeriesStore& store);

  // Forgets the cached results that haven't been used since the call before the last.
  void forget_unused();

 protected:
  virtual void map(const MetricBatch& batch, MappedBatch& out) REQUIRES(mutex_) {
    out.assign(batch, cache_);
  }
  virtual bool passes_on(const MetricBatch&) const { return true; }
  virtual void note_cache_size() REQUIRES(mutex_) {}

  Mutex mutex_;
  RelabelCache cache_ GUARDED_BY(mutex_);

 private:
  Result<> take(const MetricBatch& batch) final;
  void count_refusal(const MetricBatch& batch, const MappedBatch& mapped);

  MetricRegistry& metrics_;
  size_t in_flight_ GUARDED_BY(mutex_) = 0;  // Batches in progress, which pin cached series.
  // Reusable buffers. Each thread that is in receive() takes one.
  std::vector<std::unique_ptr<MappedBatch>> free_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus
