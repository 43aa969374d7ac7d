// Measures which series and log streams the writers send, for the page "Cost". It only counts for
// a while after somebody has looked. Find it with options().services.find<CostMeter>().
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "signals/id_table.h"
#include "signals/log_batch.h"
#include "signals/metrics/metric_batch.h"

namespace alloy {

// Says to which tenant an endpoint sends a series: the value of `label`, or else `fallback`.
struct Tenancy {
  std::string label;
  std::string fallback;

  auto operator<=>(const Tenancy&) const = default;
};

// Returns the tenant that the `headers` of an endpoint name, or an empty text.
std::string tenant_in(const std::map<std::string, std::string>& headers);

struct SeriesCost {
  SeriesRef series;
  std::string_view tenant;     // The text belongs to the series or to the meter.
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

  // Counts for one writer. A series counts once for each tenancy, since each tenant pays for it.
  class Writer {
   public:
    // The meter outlives it. If it is null, nothing is counted.
    explicit Writer(CostMeter* meter) : meter_(meter) {}

    void set_tenancies(const std::set<Tenancy>& tenancies);
    void count(const MetricBatch& batch) const;
    void count(const LogBatch& batch) const;

   private:
    CostMeter* meter_;
    std::vector<uint32_t> tenancies_;  // The meter's mutex guards them.
  };

  // All arguments outlive it.
  CostMeter(SeriesStore& store, const Clock& clock, MemoryBudget& memory);
  ~CostMeter();
  CostMeter(const CostMeter&) = delete;
  CostMeter& operator=(const CostMeter&) = delete;

  // Returns what was counted so far, and counts for the next half hour.
  Costs look(Signal signal);

 private:
  // Times are seconds since the counting began.
  struct Entry {
    SeriesNumber series = no_series;  // The entry holds a reference.
    uint32_t tenancy = 0;
    uint32_t items = 0;
    float first_s = 0;
    float last_s = 0;
    bool has_ended = false;
    uint64_t bytes = 0;  // Of lines, or of the buckets of native histograms.
  };
  struct Entries {
    std::vector<Entry> all;
    IdTable numbers;  // An entry's number is its index plus one.
  };

  // Forgets what has ended, or everything if nobody has looked.
  void tidy();
  float seconds() const REQUIRES(mutex_);
  Entry& note(Entries& entries, const Series& series, uint32_t tenancy, float now_s);
  void forget(Entries& entries, float last_before_s);
  float bytes_per_second(const Entry& entry) const;
  std::string_view tenant_of(const Entry& entry) const REQUIRES(mutex_);

  SeriesStore& store_;
  const Clock& clock_;
  std::atomic<bool> is_counting_ = false;
  Mutex mutex_;
  SteadyTime began_ GUARDED_BY(mutex_);
  SteadyTime looked_ GUARDED_BY(mutex_);
  std::deque<Tenancy> tenancies_ GUARDED_BY(mutex_);  // None is ever removed or moved.
  Entries metrics_ GUARDED_BY(mutex_);
  Entries logs_ GUARDED_BY(mutex_);
  std::shared_ptr<void> tidying_;
};

}  // namespace alloy
