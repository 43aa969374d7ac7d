// Keeps pushed series alive between requests. Otherwise, each request would create them again, and
// all caches would be useless.
#pragma once

#include <cstdint>

#include "base/memory/slot_table.h"
#include "base/mutex.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus {

class SeriesKeeper {
 public:
  explicit SeriesKeeper(SeriesStore& store) : store_(store) {}
  ~SeriesKeeper();
  SeriesKeeper(const SeriesKeeper&) = delete;
  SeriesKeeper& operator=(const SeriesKeeper&) = delete;

  // This method is thread-safe.
  void keep(const Series& series);
  // Releases the series for which keep() wasn't called since the sweep before the last.
  void sweep();
  size_t size() const;
  // Remembers when the series that are kept have had their last samples.
  void note_times(const MetricBatch& batch);
  int64_t last_ms(const Series& series) const;

 private:
  struct Entry {
    SeriesNumber series = no_series;
    uint32_t period = 0;
    int64_t last_ms = INT64_MIN;
  };

  SeriesStore& store_;
  mutable Mutex mutex_;
  // A series that is kept alive keeps its slot.
  SlotTable<Entry> entries_ GUARDED_BY(mutex_);
  uint32_t period_ GUARDED_BY(mutex_) = 0;
  size_t size_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::prometheus
