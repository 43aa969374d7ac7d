// Knows when the counters, histograms and summaries of a target started to count
// (start_timestamp_zero_ingestion). The `_created` lines of a family belong to its series with the
// same labels, and a new start becomes a sample with the value zero.
#pragma once

#include <cstdint>
#include <span>
#include <unordered_map>
#include <vector>

#include "signals/metrics/metric_batch.h"
#include "wire/exposition.h"

namespace alloy::prometheus::scrape {

class StartTimes {
 public:
  // The samples of a batch, and the destination for zeros and start times.
  struct Batch {
    std::span<const Sample> samples;
    std::span<const HistogramSample> histograms;
    std::vector<CreatedTimestamp>& created;
    // Series with a new start time, which still need a sample of zero at `created_ms`.
    std::vector<CreatedTimestamp>& zeros;
    std::vector<CreatedTimestamp>& histogram_zeros;
  };

  // Returns a hash of the labels without `le` and `quantile`, which is the same for all lines of a
  // histogram, summary or counter.
  static uint64_t group_of(std::span<const wire::RawLabel> labels);

  void set_start(uint64_t group, int64_t created_ms) { groups_[group].created_ms = created_ms; }
  void add_sample(uint64_t group, size_t index) { groups_[group].samples.push_back(index); }
  void add_histogram(uint64_t group, size_t index) { groups_[group].histograms.push_back(index); }

  // Completes the current family. Start times before `oldest_ms`, or before the series' last
  // sample, don't count as new.
  void end_family(Batch batch, int64_t oldest_ms);
  void drop_family() { groups_.clear(); }
  // Forgets a series that has ended.
  void forget(const Series& series) { known_.erase(series.uid()); }

 private:
  struct Group {
    int64_t created_ms = 0;
    std::vector<size_t> samples;
    std::vector<size_t> histograms;
  };
  // The last state of a series.
  struct Known {
    int64_t created_ms = 0;
    int64_t sample_ms = 0;
  };
  bool is_news(const Series& series, int64_t created_ms, int64_t sample_ms, int64_t oldest_ms);

  std::unordered_map<uint64_t, Group> groups_;
  std::unordered_map<uint64_t, Known> known_;  // The key is the uid of the series.
};

}  // namespace alloy::prometheus::scrape
