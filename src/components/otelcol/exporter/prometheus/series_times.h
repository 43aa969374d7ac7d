// Remembers each series' newest timestamp. Older samples are dropped, since a server would refuse
// their whole request, and each start time gets exactly one zero sample.
#pragma once

#include <algorithm>
#include <cstdint>
#include <unordered_map>

#include "base/clock.h"
#include "queue/record.h"
#include "signals/series.h"

namespace alloy::otelcol::exporter_prometheus {

// Not safe for several threads.
class SeriesTimes {
 public:
  using Newest = std::unordered_map<const Series*, int64_t>;  // Unix time in milliseconds.
  static constexpr int64_t none = INT64_MIN;                  // The time for a new series.

  // An earlier run may have sent samples until `begun_ms`.
  SeriesTimes(SeriesStore& store, int64_t begun_ms) : store_(store), unknown_until_ms_(begun_ms) {}

  // A series that seems new may have had samples up to this time.
  int64_t unknown_until_ms() const { return unknown_until_ms_; }

  int64_t newest(const Series& series) const {
    const auto known = known_.find(&series);
    if (known != known_.end()) return known->second.newest_ms;
    const auto released = released_.empty() ? released_.end() : released_.find(hash_of(series));
    return released == released_.end() ? none : released->second.newest_ms;
  }

  // Stores the timestamps of an accepted batch. A failed batch isn't stored, as it may be retried.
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
    released_.clear();
    unknown_until_ms_ = now_ms;
  }

  // Forgets series without recent samples, at most once per interval.
  void tidy(SteadyTime now, int64_t now_ms, Duration interval) {
    if (now - tidied_at_ < interval) return;
    tidied_at_ = now;
    const auto expire = [&](const auto& each) {
      if (now - each.second.seen_at <= unseen_max) return false;
      // A sender's clock may be ahead, so its timestamp is capped at our own time.
      const int64_t seen_ms = now_ms - (now - each.second.seen_at) / 1ms;
      unknown_until_ms_ = std::max(unknown_until_ms_, std::min(each.second.newest_ms, seen_ms));
      return true;
    };
    std::erase_if(known_, expire);
    std::erase_if(released_, expire);
  }

  // Frees the labels of long series, and keeps their times.
  void release_long_series() {
    std::vector<Label> labels;
    std::erase_if(known_, [&](const auto& each) {
      const auto& [series, known] = each;
      store_.labels_of(*series, labels);
      size_t bytes = 0;
      for (const Label& label : labels) bytes += label.name.size() + label.value.size();
      if (bytes <= kept_labels_bytes_max) return false;
      released_[hash_of(*series)] = {{}, known.newest_ms, known.seen_at};
      return true;
    });
  }

 private:
  static constexpr Duration unseen_max = 5min;
  static constexpr size_t kept_labels_bytes_max = 1 << 10;

  struct Known {
    SeriesRef reference;
    int64_t newest_ms = none;
    SteadyTime seen_at;
  };

  uint64_t hash_of(const Series& series) const { return queue::checksum(store_.describe(series)); }

  SeriesStore& store_;
  int64_t unknown_until_ms_;
  std::unordered_map<const Series*, Known> known_;
  std::unordered_map<uint64_t, Known> released_;  // Keyed by the hash of the series.
  SteadyTime tidied_at_;
};

}  // namespace alloy::otelcol::exporter_prometheus
