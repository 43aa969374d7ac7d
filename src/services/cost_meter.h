// Measures which series and log streams the writers send, for the page "Cost". It only counts for
// a while after somebody has looked. Find it with options().services.find<CostMeter>().
#pragma once

#include <atomic>
#include <vector>

#include "base/clock.h"
#include "base/memory_budget.h"
#include "base/mutex.h"
#include "signals/log_batch.h"
#include "signals/metric_batch.h"

namespace alloy {

struct SeriesCost {
  SeriesRef series;
  float bytes_per_second = 0;  // Before compression.
  bool is_active = true;
  bool was_active = true;  // At the beginning of Costs::growth_time.
};

struct Costs {
  Duration counted_time{};
  Duration growth_time{};  // Zero while it is too early to tell new series from slow ones.
  std::vector<SeriesCost> series;
};

// Returns the size of a float sample of this series in a remote write request.
size_t sample_bytes(const Series& series, const LabelPool& pool);

// All functions may be called from any thread.
class CostMeter {
 public:
  enum class Signal : uint8_t { metrics, logs };

  // All arguments outlive it.
  CostMeter(SeriesStore& store, const Clock& clock, MemoryBudget& memory);
  ~CostMeter();
  CostMeter(const CostMeter&) = delete;
  CostMeter& operator=(const CostMeter&) = delete;

  void count(const MetricBatch& batch);
  void count(const LogBatch& batch);
  // Returns what was counted so far, and counts for the next half hour.
  Costs look(Signal signal);

 private:
  // Times are seconds since the counting began.
  struct Entry {
    SeriesNumber series = no_series;  // The entry holds a reference.
    uint32_t items = 0;
    float first_s = 0;
    float last_s = 0;
    uint64_t bytes : 63 = 0;  // Of lines, or of the buckets of native histograms.
    uint64_t has_ended : 1 = 0;
  };

  // Forgets what has ended, or everything if nobody has looked.
  void tidy();
  float seconds() const REQUIRES(mutex_);
  void note(std::vector<Entry>& entries, const Series& series, float now_s, size_t bytes);
  void forget(std::vector<Entry>& entries, float last_before_s);
  float bytes_per_second(const Entry& entry) const;

  SeriesStore& store_;
  const Clock& clock_;
  std::atomic<bool> is_counting_ = false;
  Mutex mutex_;
  SteadyTime began_ GUARDED_BY(mutex_);
  SteadyTime looked_ GUARDED_BY(mutex_);
  std::vector<Entry> metrics_ GUARDED_BY(mutex_);  // The index is the slot.
  std::vector<Entry> logs_ GUARDED_BY(mutex_);
  std::shared_ptr<void> tidying_;
};

}  // namespace alloy
