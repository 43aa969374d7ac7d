// Turns cumulative counters into the increases since their last point, as Datadog wants them.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/otelcol/shared/processing/series_table.h"

namespace alloy::otelcol::exporter_datadog {

// The class is thread-safe.
class Deltas {
 public:
  Deltas(Clock& clock, MetricRegistry& metrics, MemoryBudget* memory);

  struct Answer {
    enum class Kind : unsigned char {
      rise,
      first,  // The counter is new or was reset.
      late,   // The point isn't newer than the last one, or there is no room for the counter.
    };
    Kind kind = Kind::first;
    double value = 0;
  };
  struct Last {
    bool is_known = false;
    uint64_t time = 0;
    double value = 0;
  };
  // The states of series before take() changed them, in the order of the calls.
  using Changes = std::vector<std::pair<otlp::Digest, Last>>;

  // Times are Unix nanoseconds. A `start` of 0 means that it is unknown.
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
