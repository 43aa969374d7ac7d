#include "components/prometheus/shared/series_keeper.h"

#include <algorithm>

namespace alloy::prometheus {

SeriesKeeper::~SeriesKeeper() {
  entries_.sweep([this](const Entry& entry) {
    if (entry.series != no_series) store_.release(store_.at(entry.series));
    return false;
  });
}

void SeriesKeeper::keep(const Series& series) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_[series.slot()];
  entry.period = period_;
  if (entry.series != no_series) return;
  store_.acquire(series);
  entry.series = store_.number_of(series);
  ++size_;
}

void SeriesKeeper::sweep() {
  const MutexLock lock(mutex_);
  ++period_;
  entries_.sweep([this](Entry& entry) {
    mutex_.assume_held();
    if (entry.series == no_series || entry.period + 2 > period_) return entry.series != no_series;
    store_.release(store_.at(entry.series));
    entry = {};
    --size_;
    return false;
  });
}

void SeriesKeeper::note_times(const MetricBatch& batch) {
  const MutexLock lock(mutex_);
  const auto note = [this](const auto& sample) {
    mutex_.assume_held();
    Entry* entry = entries_.find(sample.series->slot());
    if (entry != nullptr && entry->series != no_series) entry->last_ms = sample.timestamp_ms;
  };
  std::ranges::for_each(batch.samples, note);
  std::ranges::for_each(batch.histograms, note);
}

int64_t SeriesKeeper::last_ms(const Series& series) const {
  const MutexLock lock(mutex_);
  const Entry* entry = entries_.find(series.slot());
  return entry != nullptr ? entry->last_ms : INT64_MIN;
}

size_t SeriesKeeper::size() const {
  const MutexLock lock(mutex_);
  return size_;
}

}  // namespace alloy::prometheus
