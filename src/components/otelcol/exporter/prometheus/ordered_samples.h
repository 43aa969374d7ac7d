// Keeps those samples of a batch that are new for their series, in the order they were offered.
#pragma once

#include <deque>
#include <vector>

#include "components/otelcol/exporter/prometheus/series_times.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::otelcol::exporter_prometheus {

// Says what becomes of a sample that is older than the newest one of its series.
enum class IfLate : unsigned char { dropped, moved, sent };

// A sample that hasn't yet been compared with the newest one of its series.
struct OfferedSample {
  static constexpr int64_t no_start = INT64_MIN;
  static constexpr int64_t now = INT64_MAX;  // Stands for the time when the batch is forwarded.

  const Series* series = nullptr;
  int64_t time_ms = 0;
  int64_t start_ms = no_start;  // The start time, to be sent as a zero sample.
  double value = 0;
  const NativeHistogram* histogram = nullptr;  // If set, it is used instead of `value`.
  IfLate if_late = IfLate::dropped;
};

// The returned views are valid while this object and the offered samples live.
class OrderedSamples {
 public:
  OrderedSamples(const SeriesTimes& times, int64_t now_ms) : times_(times), now_ms_(now_ms) {}

  void offer(const OfferedSample& offered);

  MetricBatch batch() const {
    return {.samples = samples_, .histograms = histograms_, .created = created_};
  }
  // Samples that were left out because they are older than the newest one of their series.
  size_t late() const { return late_; }
  // Returns the newest times, to be given to SeriesTimes once receivers have taken the batch.
  const SeriesTimes::Newest& newest() const { return newest_; }

 private:
  void mark_start(const OfferedSample& offered);

  const SeriesTimes& times_;
  const int64_t now_ms_;
  SeriesTimes::Newest newest_;
  size_t late_ = 0;
  std::deque<NativeHistogram> zeros_;
  std::vector<Sample> samples_;
  std::vector<HistogramSample> histograms_;
  std::vector<CreatedTimestamp> created_;
};

}  // namespace alloy::otelcol::exporter_prometheus
