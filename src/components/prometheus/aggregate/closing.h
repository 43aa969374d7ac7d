// Decides which intervals of each result can be closed.
//
// An interval waits until every input has a sample that says what it was at the interval's end. It
// stops waiting for an input whose next sample is more than `max_delay` overdue.
#pragma once

#include <vector>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

// What one result can send now.
struct Closing {
  int64_t from_ms = 0;
  int64_t until_ms = never;  // Intervals that end from `from_ms` to this time are complete.
  int64_t last_ms = never;   // The time of a point with everything that was counted.
  // At a stop, some inputs are known further than others. The last point is then dated where the
  // total reaches its value at its current rate, and the next point is no earlier than this.
  int64_t resume_ms = never;
  int64_t marker_ms = never;  // If the result has ended, the earliest time for its marker.
  bool is_ready = false;      // There is a new point or marker to send.
  bool is_ahead = false;      // The point or marker is sent before its time.
  bool makes_up = false;      // Only late increases are left, until `last_ms`.
  bool is_held_back = false;  // An input keeps arriving, but much later than `max_delay`.
  bool has_live = false;      // Some input hasn't ended.
  // Another node may be sending the result's only series raw, so its points would be out of order.
  bool may_pass_elsewhere = false;
};

struct Closings {
  enum class Occasion : uint8_t { usual, stop };

  Closings(Table& table, int64_t now_ms, Occasion occasion);

  std::vector<Closing> groups;  // Indexed by the number of the group.
  size_t here = 0;              // The number of results that this node sends.
  size_t ready = 0;
  bool is_urgent = false;     // Some result is sent ahead of its time.
  bool has_switches = false;  // Some result will be sent ahead of its time.
  size_t waiting = 0;  // The number of results that wait for inputs of an interval that is over.
  int64_t lag_ms = 0;  // The largest lag among the waiting results.
  size_t unready = 0;  // The number of waiting results that have no earlier interval to send.
};

}  // namespace alloy::prometheus::aggregate
