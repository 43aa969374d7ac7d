// Remembers which series were sent raw within the time that a query looks back, also across a
// restart. Only these may get a staleness marker: any other marker would create a series in the
// backend, which is billed and counts against its limits.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::aggregate {

// Not thread-safe.
class PassedSeries {
 public:
  explicit PassedSeries(const SeriesStore& store) : store_(store) {}

  // A staleness marker ends its series.
  void note(std::span<const Sample> samples, int64_t now_ms);
  bool has_passed(const Series& series, int64_t now_ms);

  std::string save(int64_t now_ms);
  void restore(std::string_view saved);

 private:
  // Entries are saved as they are in memory. All three numbers are truncated to their low bits.
  struct Entry {
    uint64_t hash : 40 = 0;
    uint64_t generation : 8 = 0;
    uint64_t minute : 16 = 0;  // When the series was last sent raw, or 0 if it has ended.
  };

  Entry& entry_of(const Series& series);

  const SeriesStore& store_;
  std::vector<Entry> entries_;  // Indexed by the series' slot.
  std::vector<Entry> stored_;   // Sorted by hash. An entry is used up when its series arrives.
  std::vector<Label> labels_;
};

}  // namespace alloy::prometheus::aggregate
