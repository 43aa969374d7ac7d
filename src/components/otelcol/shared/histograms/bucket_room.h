// Limits the exponential buckets of all histograms that a connector keeps. A limit of series can't
// do that, since a series is small when it is let in.
#pragma once

#include "base/memory/memory_share.h"
#include "component/component.h"
#include "components/otelcol/shared/histograms/recorded_histogram.h"

namespace alloy::otelcol {

class BucketRoom {
 public:
  explicit BucketRoom(const Options& component)
      : bytes_max_(bytes_of_share(component.services.find<MemoryBudget>(),
                                  {.parts = 8, .bytes_max = size_t{512} << 20})) {}

  // Records a value. If there is no room for more buckets, the histogram's resolution is lowered.
  void record(RecordedHistogram& histogram, const HistogramShape& shape, double value,
              uint64_t count = 1) {
    constexpr int32_t coarse_buckets_max = 8;
    if (shape.buckets_max <= 0) return histogram.record(shape, value, count);
    const int32_t buckets_max =
        bytes_ < bytes_max_ ? shape.buckets_max : std::min(shape.buckets_max, coarse_buckets_max);
    bytes_ -= histogram.exponential_bytes();
    histogram.record({.bounds = {}, .buckets_max = buckets_max}, value, count);
    add(histogram);
  }

  // After histograms have been removed, clear the room and add those that are left.
  void clear() { bytes_ = 0; }
  void add(const RecordedHistogram& histogram) { bytes_ += histogram.exponential_bytes(); }

 private:
  const size_t bytes_max_;
  size_t bytes_ = 0;
};

}  // namespace alloy::otelcol
