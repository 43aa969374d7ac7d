// Counters that only rise, as Datadog wants them: how much since the last time.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/otelcol/shared/processing/series_table.h"

namespace alloy::otelcol::exporter_datadog {

// From any thread.
class Deltas {
 public:
  Deltas(Clock& clock, MetricRegistry& metrics, MemoryBudget* memory);

  struct Answer {
    enum class Kind : unsigned char {
      rise,
      first,  // The counter is new or was reset.
      late,   // Not newer than what was there before, or there is no room for the counter.
    };
    Kind kind = Kind::first;
    double value = 0;
  };
  struct Last {
    bool is_known = false;
    uint64_t time = 0;
    double value = 0;
  };
  // What series were before take() has changed them, in the order of the calls.
  using Changes = std::vector<std::pair<otlp::Digest, Last>>;

  // Times are Unix nanoseconds; `start` 0: the counter doesn't tell.
  Answer take(std::string_view series, uint64_t start, uint64_t time, double value,
              Changes& changes);
  void undo(const Changes& changes);
  // Series that are silent for so long are forgotten.
  void set_lifetime(Duration lifetime);

 private:
  static constexpr size_t series_max = 1'000'000;

  Clock& clock_;
  Counter& forgotten_;
  Mutex mutex_;
  SeriesTable<Last> series_ GUARDED_BY(mutex_);
  SteadyTime newest_ GUARDED_BY(mutex_);  // The latest point has this time.
  Duration lifetime_ GUARDED_BY(mutex_) = 1h;
};

}  // namespace alloy::otelcol::exporter_datadog
