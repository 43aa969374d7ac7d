// Counts the series that are in use, for the metrics about them.
#pragma once

#include <cstdint>

#include "base/memory/slot_table.h"
#include "base/mutex.h"
#include "signals/metrics/metric_batch.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::remote_write {

// A receiver implements this if it knows which series it has sent on without ending them.
class KnowsActiveSeries {
 public:
  virtual ~KnowsActiveSeries() = default;
  // It may be called from any thread, and may call nothing but is_active() on other components.
  virtual bool is_active(const Series& series) = 0;
};

// Returns true only if all of the receivers know that the series is active.
bool is_active_in(std::span<const MetricsReceiverPointer> receivers, const Series& series);

class SeriesTracker {
 public:
  struct Counts {
    uint64_t active = 0;
    uint64_t created = 0;
    uint64_t removed = 0;
  };

  // Notes the series of a batch. It is thread-safe.
  void see(const MetricBatch& batch);
  // Series without a sample since `oldest_ms` become inactive. The next sweep counts their removal.
  void sweep(int64_t oldest_ms);
  Counts counts() const;
  bool is_active(const Series& series) const;

 private:
  // With millions of series, an entry keeps only the low bits of the generation and the time. A
  // collision would only skew the counts, or cause a needless staleness marker.
  struct Entry {
    uint32_t mark : 8 = 0;        // Derived from the series' generation; 0 marks an empty entry.
    uint32_t last_tick : 24 = 0;  // The time of the series' last sample.
  };
  void see(const Series& series, int64_t time_ms, bool ended) REQUIRES(mutex_);
  void replace(Entry& entry, Entry next, bool ended) REQUIRES(mutex_);

  mutable Mutex mutex_;
  SlotTable<Entry> entries_ GUARDED_BY(mutex_);
  uint64_t inactive_ GUARDED_BY(mutex_) = 0;  // Inactive series not yet counted as removed.
  Counts counts_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::remote_write
