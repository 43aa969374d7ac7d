// Knows which series the budgets of all nodes have passed on lately. If the target of such a series
// moves to a node that has no room for it, it needs a staleness marker. No other series may get
// one, since the backend would bill it.
#pragma once

#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace alloy::prometheus::budget {

// Not thread-safe.
class MovedSeries {
 public:
  // Queries look back 5 minutes, and a series may have had samples for 1 more after it was
  // recorded.
  static constexpr Duration age_max = 6min;

  struct Index {
    int64_t since_ms = 0;
    // Sorted series hashes. Their low bits say when a series was forwarded, in seconds after
    // `since_ms`.
    std::vector<uint64_t> places = {};
  };
  // Builds the index from sequences of encoded notes, which can take long.
  static Index read(std::span<const std::string> rows, int64_t since_ms);

  void set_index(Index index) { index_ = std::move(index); }
  void forget_before(int64_t time_ms);
  // end() returns true if the series may have been sent since its last staleness marker, and so
  // needs one.
  enum class Target : uint8_t { known, arrived };
  bool end(uint64_t hash, Target target, int64_t now_ms);

 private:
  Index index_;
  int64_t forgotten_ms_ = 0;
  std::unordered_map<uint64_t, int64_t> ended_ms_;  // Keyed by the series' hash.
};

}  // namespace alloy::prometheus::budget
