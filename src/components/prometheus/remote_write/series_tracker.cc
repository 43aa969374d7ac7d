#include "components/prometheus/remote_write/series_tracker.h"

#include <algorithm>

namespace alloy::prometheus::remote_write {
namespace {

uint32_t in_seconds(int64_t time_ms) {
  return static_cast<uint32_t>(std::clamp<int64_t>(time_ms / 1000, 0, UINT32_MAX));
}

}  // namespace

void SeriesTracker::see(const MetricBatch& batch) {
  const std::lock_guard lock(mutex_);
  for (const Sample& sample : batch.samples)
    see(*sample.series, sample.timestamp_ms, is_stale_marker(sample.value));
  for (const HistogramSample& sample : batch.histograms)
    see(*sample.series, sample.timestamp_ms, is_stale_marker(sample.histogram->sum));
}

void SeriesTracker::see(const Series& series, int64_t time_ms, bool ended) {
  const uint32_t slot = series.slot();
  if (slot >= entries_.size()) entries_.resize(slot + 1);
  Entry& entry = entries_[slot];
  const uint32_t generation = series.generation();
  if (entry.generation == generation && !ended) {
    entry.last_seconds = std::max(entry.last_seconds, in_seconds(time_ms));
    return;
  }
  if (entry.generation != 0) {
    ++counts_.removed;
    --counts_.active;
  }
  const bool was_known = entry.generation == generation;
  entry = {};
  if (ended) return;
  if (!was_known) ++counts_.created;
  ++counts_.active;
  entry = {generation, in_seconds(time_ms)};
}

void SeriesTracker::sweep(int64_t oldest_ms) {
  const std::lock_guard lock(mutex_);
  counts_.removed += std::exchange(inactive_, 0);
  for (Entry& entry : entries_) {
    if (entry.generation == 0 || entry.last_seconds >= in_seconds(oldest_ms)) continue;
    entry = {};
    ++inactive_;
    --counts_.active;
  }
}

SeriesTracker::Counts SeriesTracker::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

}  // namespace alloy::prometheus::remote_write
