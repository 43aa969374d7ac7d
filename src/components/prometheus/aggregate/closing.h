// Decides which intervals of each result can be closed.
//
// An interval waits until every input has a sample that says what it was at the interval's end. It
// stops waiting for an input whose next sample is more than `max_delay` overdue.
#pragma once

#include <vector>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

// The points and staleness markers that one aggregated series can send now.
struct Closing {
  int64_t from_ms = 0;
  int64_t until_ms = never;  // Intervals that end from `from_ms` to this time are complete.
  int64_t last_ms = never;   // The time of the point that includes all counted input.
  // At a stop, some inputs have newer samples than others. The last point then gets the time at
  // which the total would reach its value at its current rate. The next point is no earlier than
  // this time.
  int64_t resume_ms = never;
  int64_t marker_ms = never;  // The earliest time for an ended result's staleness marker.
  bool is_ready = false;      // There is a new point or marker to send.
  bool is_ahead = false;      // The point or marker is sent before its time.
  bool makes_up = false;      // Only late counter increases remain to send, until `last_ms`.
  bool is_held_back = false;  // An input keeps arriving, but much later than `max_delay`.
  bool has_live = false;      // At least one input series hasn't ended.
  // Another node may be sending the result's only series raw, so its points would be out of order.
  bool may_pass_elsewhere = false;
};

struct Closings {
  enum class Occasion : uint8_t { usual, stop };

  Closings(Table& table, int64_t now_ms, Occasion occasion);

  std::vector<Closing> groups;  // Indexed by the number of the group.
  size_t here = 0;              // The number of results that this node sends.
  size_t ready = 0;
  bool is_urgent = false;     // Some point or marker is sent before its timestamp.
  bool has_switches = false;  // Some result will be sent ahead of its time.
  size_t waiting = 0;  // The number of results that wait for inputs of an interval that is over.
  int64_t lag_ms = 0;  // The largest lag among the waiting results.
  size_t unready = 0;  // The number of waiting results that have no earlier interval to send.
};

}  // namespace alloy::prometheus::aggregate
