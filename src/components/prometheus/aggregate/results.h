// Computes the samples that are sent at the end of an interval.
#pragma once

#include <deque>
#include <vector>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

// Owns its series and histograms, so that it can be sent without a lock.
class Results {
 public:
  // Computes the outputs of all groups that are here, and notes in the table that they were sent.
  Results(Table& table, int64_t time_ms);

  std::span<const Sample> samples() const { return samples_; }
  std::span<const HistogramSample> histograms() const { return histograms_; }

 private:
  // The inputs of a group that haven't ended.
  struct Active {
    std::vector<double> values;
    std::vector<const Buckets*> histograms;
  };

  void add_group(Group& group, Active& active, bool is_native);
  void add_total(Group& group, const SeriesRef& series);
  void add_histogram_total(Group& group, const SeriesRef& series, const Active& active);
  void add(const SeriesRef& series, int64_t time_ms, double value);
  void add(const SeriesRef& series, int64_t time_ms, const Buckets& histogram);

  int64_t time_ms_;
  std::vector<Sample> samples_;
  std::vector<HistogramSample> histograms_;
  std::vector<SeriesRef> series_;
  std::deque<NativeHistogram> natives_;
};

}  // namespace alloy::prometheus::aggregate
