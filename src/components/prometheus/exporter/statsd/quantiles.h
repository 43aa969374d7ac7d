// Calculates quantiles of a stream of values over a sliding window with little memory.
//
// The method comes from Cormode, Korn, Muthukrishnan and Srivastava, "Effective Computation of
// Biased Quantiles over Data Streams" (2005), section 4. It keeps a sample of the values, each with
// the number of values that it represents. There are fewer of them where no quantile is needed.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "base/clock.h"

namespace alloy::prometheus::exporter_statsd {

using Objectives = std::map<double, double>;  // Quantile and its allowed error in rank.

class QuantileStream {
 public:
  QuantileStream(Objectives objectives, size_t buffer_max);

  const Objectives& objectives() const { return *objectives_; }
  void insert(double value, size_t times = 1);
  // NaN if there are no values.
  double query(double quantile);
  void clear();

 private:
  struct Sample {
    double value = 0;
    double width = 0;  // The number of ranks between this sample and the previous one.
    double delta = 0;  // The uncertainty of the sample's rank.
  };

  // Returns how many ranks a sample may represent around this rank.
  double tolerance(double rank) const;
  // Merges the buffer into the samples; its last value counts `last_width` times.
  void flush(double last_width = 1);
  void compress();

  // The objectives are shared, as copies would dominate a series' memory.
  std::shared_ptr<const Objectives> objectives_;
  size_t buffer_max_;
  std::vector<double> buffer_;
  bool is_buffer_sorted_ = true;
  std::vector<Sample> samples_;  // Sorted by value.
  double count_ = 0;             // The number of values that the samples represent.
};

struct WindowOptions {
  Objectives objectives;
  Duration age_max = std::chrono::minutes(10);
  size_t age_buckets = 5;
  size_t buffer_max = 500;
};

// Keeps a stream for each part of the window. Each value is added to all of them. The oldest one is
// queried, and restarts when its time is over.
class QuantileWindow {
 public:
  QuantileWindow(WindowOptions options, SteadyTime now);

  void insert(double value, SteadyTime now, size_t times = 1);
  double query(double quantile, SteadyTime now);
  const Objectives& objectives() const { return streams_.front().objectives(); }

 private:
  void turn(SteadyTime now);

  Duration part_;
  std::vector<QuantileStream> streams_;
  size_t oldest_ = 0;
  SteadyTime next_turn_;
};

}  // namespace alloy::prometheus::exporter_statsd
