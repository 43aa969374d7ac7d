// Decides when a classic histogram or summary whose parts arrive apart can be admitted whole.
//
// A sender with shards delivers the parts in different requests, and nothing says how many there
// are. No sample waits here. The first part passes only once room is reserved for all others: for a
// guessed number of them while there is plenty of room, and otherwise for the number that has been
// learnt from refused scrapes. Refusing those loses little, since later ones contain their counts.
#pragma once

#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace alloy::prometheus::budget {

// This many further parts are expected of a histogram whose metric is new.
inline constexpr int64_t guessed_parts = 64;
// Per series of its limit, a budget remembers at most this many histogram parts that wait.
inline constexpr int64_t waiting_parts_per_place = 32;
// The timestamp that means that no sample has been refused.
inline constexpr int64_t never_refused = INT64_MIN;

// One series of a histogram, as hashes.
struct Part {
  uint64_t series = 0;
  uint64_t histogram = 0;
  uint64_t metric = 0;  // The hash of the name without its suffix.
  uint64_t role = 0;    // The hash of the suffix and the bound or quantile.
};

// The number of series that a budget allows, and how many of those are unused.
struct Places {
  int64_t all = 0;
  int64_t unused = 0;
};

// Each budget has its own instance of this class.
class Admissions {
 public:
  // Notes the sample of a histogram part that isn't admitted. Returns false if it is too early.
  bool apply(const Part& part, int64_t time_ms, Places places, SteadyTime now);
  // Call it after apply() has seen all samples of a batch. If the histogram part is admitted, it
  // returns the time up to which its histogram's samples are refused.
  std::optional<int64_t> decide(const Part& part, Places places, SteadyTime now);
  // Notes a sample of an admitted part. Returns false if further samples needn't be noted.
  bool follow(uint64_t histogram, int64_t time_ms, SteadyTime now);
  // Learns the size of a metric's histograms from each of their series that is admitted.
  void learn(const Part& part, SteadyTime now);
  void release_idle(SteadyTime last_seen_before, int64_t series, SteadyTime now);

  // Returns how many series of the budget are reserved for expected histogram parts.
  int64_t kept() const { return kept_; }
  // Returns the hashes of the known series for which room is reserved.
  std::vector<uint64_t> expected() const;
  bool empty() const { return histograms_.empty(); }

 private:
  struct Histogram {
    void note_time(int64_t time_ms, SteadyTime now);
    bool is_known(SteadyTime now) const;

    std::set<uint64_t> waiting = {};  // The histogram's series that aren't admitted yet.
    int64_t kept = 0;
    int64_t first_ms = 0;
    int64_t newest_ms = 0;
    int64_t refused_ms = never_refused;
    SteadyTime changed;  // When the histogram last got a new series, or its second scrape began.
    SteadyTime seen;     // When a waiting series of the histogram last came.
    bool is_admitted = false;
  };
  using Histograms = std::unordered_map<uint64_t, Histogram>;
  struct Layout {
    std::set<uint64_t> roles;
    SteadyTime changed;
  };

  int64_t places_needed(const Histogram& histogram, uint64_t metric, SteadyTime now) const;
  void keep(Histogram& histogram, int64_t places);
  Histograms::iterator forget(Histograms::iterator histogram);

  Histograms histograms_;
  std::unordered_map<uint64_t, Layout> layouts_;  // Keyed by the metric's hash.
  int64_t kept_ = 0;
  int64_t waiting_ = 0;
  // The time of the newest refused sample that isn't recorded in any tracked histogram.
  int64_t unnoted_ms_ = never_refused;
};

}  // namespace alloy::prometheus::budget
