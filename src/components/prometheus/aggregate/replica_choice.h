// Chooses which of the senders of one series counts.
//
// Their samples can't just be mixed: one that is dated later may have been read earlier, and would
// look like a reset. So one sender counts until it misses a sample.
#pragma once

#include "components/prometheus/aggregate/records.h"

namespace alloy::prometheus::aggregate {

class ReplicaChoice {
 public:
  enum class Verdict : uint8_t { counts, takes_over, duplicate };

  // Decides whether a replica's sample is counted. `last` is the newest counted sample.
  Verdict judge(Replica sender, const Reading& sample, const Reading& last, const Timing& timing);
  // Tells whether a gauge's sample that is dated ahead for a move counts. All values do, but a
  // staleness marker only if no other replica still sends values.
  bool counts_before_move(Replica sender, const Reading& sample);
  bool has_ended_before_move() const { return has_ended_before_move_; }
  bool is_made() const { return chosen_ != 0; }
  // Returns the time of the first staleness marker after `last` that has arrived from any sender.
  int64_t note_marker(int64_t time_ms, const Reading& last) {
    if (time_ms <= last.time_ms) return time_ms;
    if (marker_ms_ <= last.time_ms) marker_ms_ = time_ms;
    return marker_ms_;
  }

 private:
  Replica chosen_ = 0;
  bool has_resigned_ = false;  // The chosen replica sent a staleness marker; another went on.
  bool has_ended_before_move_ = false;
  int64_t ended_ms_ = never;  // The time of the staleness marker that was accepted.
  int64_t marker_ms_ = never;
  int64_t other_ms_ = never;  // Another replica's last sample time, unless it ended.
};

}  // namespace alloy::prometheus::aggregate
