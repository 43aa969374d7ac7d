// Finds exemplars that servers don't know yet. A target repeats an exemplar until its next event,
// histograms list several, and two components may scrape the same target. Each exemplar is sent
// once, and never after a later one of its series.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::remote_write {

// Only one thread at a time may use this class.
class RecentExemplars {
 public:
  explicit RecentExemplars(SeriesStore& store) : store_(store) {}

  // Tells whether this exemplar is new, and remembers it. If it has no time of its own, the time of
  // its sample isn't considered.
  bool is_news(const Exemplar& exemplar);
  // Forgets a series that has ended.
  void forget(const Series& series) {
    if (!last_.empty()) last_.erase(series.uid());
  }
  // Forgets the series that had no exemplar since the last sweep.
  void sweep();

 private:
  struct Last {
    uint64_t hash = 0;  // The hash of the labels and the value.
    int64_t time_ms = 0;
    bool has_own_time = false;
    bool is_recent = true;  // Whether the series had an exemplar since the last sweep.
    SeriesRef series;       // This reference keeps the uid from changing between two pushes.
  };

  SeriesStore& store_;
  std::unordered_map<uint64_t, Last> last_;  // The key is the uid of the series.
};

}  // namespace alloy::prometheus::remote_write
