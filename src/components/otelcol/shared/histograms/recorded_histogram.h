// A histogram that connectors record values in, and pass on as a data point.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "signals/otlp/messages.h"

namespace alloy::otelcol {

// The common shape of a metric's histograms: upper boundaries, or the number of exponential
// buckets.
struct HistogramShape {
  std::vector<double> bounds;
  int32_t buckets_max = 0;  // If positive, the histogram is exponential.
};

class RecordedHistogram {
 public:
  void record(const HistogramShape& shape, double value, uint64_t count = 1);
  // Returns the memory of its exponential buckets, of which only the used ones exist.
  size_t exponential_bytes() const;
  // Estimates the buckets' size in an OTLP data point, which includes the empty ones.
  size_t point_bytes(const HistogramShape& shape) const;
  // Begins to load what record() changes, for a caller that has many histograms to record in.
  void prefetch(const HistogramShape& shape) const {
    constexpr size_t counts_per_line = 8;
    for (size_t i = 0; explicit_counts_ && i <= shape.bounds.size(); i += counts_per_line)
      __builtin_prefetch(&explicit_counts_[i]);
  }
  bool empty() const { return count_ == 0; }

  // Adds a data point to the metric's histogram, which is created if necessary. `shape` must be the
  // one that was passed to record().
  void append_to(const otlp::Lazy<otlp::Metric>& metric, const HistogramShape& shape,
                 otlp::Temporality temporality, const otlp::HistogramDataPoint& common,
                 Scratch& scratch) const;

 private:
  using Buckets = std::map<int32_t, uint64_t>;  // Counts of exponential buckets by index.

  struct Exponential {
    int32_t scale = 20;
    uint64_t zeros = 0;
    Buckets positive;
    Buckets negative;

    void record(int32_t buckets_max, double value, uint64_t count);
  };

  static otlp::Lazy<otlp::ExponentialBuckets> message_of(const Buckets& buckets, Scratch& scratch);

  uint64_t count_ = 0;
  double sum_ = 0;
  double min_ = 0;
  double max_ = 0;
  // The first value creates either explicit or exponential buckets, depending on the shape.
  std::unique_ptr<uint64_t[]> explicit_counts_;
  std::unique_ptr<Exponential> exponential_;
};

}  // namespace alloy::otelcol
