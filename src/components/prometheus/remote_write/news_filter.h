// Removes data that servers don't need: exemplars that they already know, and samples that a target
// repeats although they are too old.
#pragma once

#include <vector>

#include "base/mutex.h"
#include "components/prometheus/remote_write/recent_exemplars.h"

namespace alloy::prometheus::remote_write {

// The class is thread-safe.
class NewsFilter {
 public:
  explicit NewsFilter(SeriesStore& store) : exemplars_(store) {}

  // The copied parts of a batch. They live as long as the filtered batch.
  struct Copies {
    std::vector<Sample> samples;
    std::vector<HistogramSample> histograms;
    std::vector<CreatedTimestamp> created;
    std::vector<Exemplar> exemplars;
    size_t too_old = 0;  // Samples and histograms that were left out.
  };
  MetricBatch filter(const MetricBatch& batch, Copies& copies);
  // Forgets the series that haven't been seen since the last sweep.
  void sweep();

 private:
  void filter_exemplars(const MetricBatch& batch, std::vector<Exemplar>& news);

  Mutex mutex_;
  RecentExemplars exemplars_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::remote_write
