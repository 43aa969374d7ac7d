#include "components/prometheus/remote_write/series_tracker.h"

#include <algorithm>

#include "signals/ask_once.h"

namespace alloy::prometheus::remote_write {
namespace {

// The compact timestamps wrap after two years, so times up to a year apart can be compared.
constexpr int tick_shift = 12;
constexpr uint32_t ticks_mask = (1 << 24) - 1;

uint32_t tick_of(int64_t time_ms) { return static_cast<uint32_t>(time_ms >> tick_shift); }

bool is_before(uint32_t tick, uint32_t other) {
  return ((tick - other) & ticks_mask) > ticks_mask / 2;
}

uint8_t mark_of(const Series& series) { return static_cast<uint8_t>(series.generation() | 0x80); }

}  // namespace

bool is_active_in(std::span<const MetricsReceiverPointer> receivers, const Series& series) {
  return std::ranges::all_of(receivers, [&](const MetricsReceiverPointer& receiver) {
    auto* const knowing = dynamic_cast<KnowsActiveSeries*>(receiver.get());
    return knowing != nullptr && ask_once(receiver, [&] { return knowing->is_active(series); });
  });
}

inline void SeriesTracker::see(const Series& series, int64_t time_ms, bool ended) {
  Entry& entry = entries_[series.slot()];
  const Entry next{.mark = mark_of(series), .last_tick = tick_of(time_ms) & ticks_mask};
  if (entry.mark != next.mark || ended) [[unlikely]] {
    replace(entry, next, ended);
  } else if (is_before(entry.last_tick, next.last_tick)) {
    entry = next;
  }
}

void SeriesTracker::see(const MetricBatch& batch) {
  const MutexLock lock(mutex_);
  for (const Sample& sample : batch.samples)
    see(*sample.series, sample.timestamp_ms, is_stale_marker(sample.value));
  for (const HistogramSample& sample : batch.histograms)
    see(*sample.series, sample.timestamp_ms, is_stale_marker(sample.histogram->sum));
}

// Replaces an entry, and counts the series that it held, if any, as removed.
void SeriesTracker::replace(Entry& entry, Entry next, bool ended) {
  if (entry.mark != 0) {
    ++counts_.removed;
    --counts_.active;
  }
  entry = ended ? Entry() : next;
  if (ended) return;
  ++counts_.created;
  ++counts_.active;
}

void SeriesTracker::sweep(int64_t oldest_ms) {
  const MutexLock lock(mutex_);
  counts_.removed += std::exchange(inactive_, 0);
  entries_.sweep([&](Entry& entry) {
    mutex_.assume_held();
    if (entry.mark == 0 || !is_before(entry.last_tick, tick_of(oldest_ms))) return entry.mark != 0;
    entry = {};
    ++inactive_;
    --counts_.active;
    return false;
  });
}

bool SeriesTracker::is_active(const Series& series) const {
  const MutexLock lock(mutex_);
  const Entry* entry = entries_.find(series.slot());
  return entry != nullptr && entry->mark == mark_of(series);
}

SeriesTracker::Counts SeriesTracker::counts() const {
  const MutexLock lock(mutex_);
  return counts_;
}

}  // namespace alloy::prometheus::remote_write
