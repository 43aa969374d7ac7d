// Remembers the time of the newest sample of each series: none that is older goes on, since a
// server would refuse everything that is sent with it, and each start is marked by one zero.
#pragma once

#include <algorithm>
#include <cstdint>
#include <unordered_map>

#include "base/clock.h"
#include "signals/series.h"

namespace alloy::otelcol::exporter_prometheus {

// Not safe for several threads.
class SeriesTimes {
 public:
  using Newest = std::unordered_map<const Series*, int64_t>;  // Unix time in milliseconds.
  static constexpr int64_t none = INT64_MIN;                  // The series is new.

  // An earlier run may have sent samples until `begun_ms`.
  SeriesTimes(SeriesStore& store, int64_t begun_ms) : store_(store), unknown_until_ms_(begun_ms) {}

  // A series that seems new may have had samples up to this time.
  int64_t unknown_until_ms() const { return unknown_until_ms_; }

  int64_t newest(const Series& series) const {
    const auto known = known_.find(&series);
    return known == known_.end() ? none : known->second.newest_ms;
  }

  // Takes the times of a batch that receivers have taken. One that failed may come again.
  void remember(const Newest& newest, SteadyTime now) {
    for (const auto& [series, time_ms] : newest) {
      Known& known = known_[series];
      if (!known.reference) known.reference = store_.share(*series);
      known.newest_ms = std::max(known.newest_ms, time_ms);
      known.seen_at = now;
    }
  }

  void forget_all(int64_t now_ms) {
    known_.clear();
    unknown_until_ms_ = now_ms;
  }

  // Forgets series without recent samples, at most once per interval.
  void tidy(SteadyTime now, int64_t now_ms, Duration interval) {
    if (now - tidied_at_ < interval) return;
    tidied_at_ = now;
    std::erase_if(known_, [&](const auto& each) {
      if (now - each.second.seen_at <= unseen_max) return false;
      // The clock of one sender may be ahead.
      const int64_t seen_ms = now_ms - (now - each.second.seen_at) / 1ms;
      unknown_until_ms_ = std::max(unknown_until_ms_, std::min(each.second.newest_ms, seen_ms));
      return true;
    });
  }

 private:
  static constexpr Duration unseen_max = 5min;

  struct Known {
    SeriesRef reference;
    int64_t newest_ms = none;
    SteadyTime seen_at;
  };

  SeriesStore& store_;
  int64_t unknown_until_ms_;
  std::unordered_map<const Series*, Known> known_;
  SteadyTime tidied_at_;
};

}  // namespace alloy::otelcol::exporter_prometheus
