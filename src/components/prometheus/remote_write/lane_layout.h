// Says in which lane a series is sent, and keeps the runs of each lane.
//
// A layout never changes, because the order of a series is only kept while it stays in its lane. So
// batches can be divided and encoded without the lock of the outbox.
#pragma once

#include <algorithm>
#include <bit>
#include <deque>
#include <span>
#include <vector>

#include "components/prometheus/remote_write/series_runs.h"

namespace alloy::prometheus::remote_write {

// From any thread.
class LaneLayout {
 public:
  // The samples of a batch that go into one lane.
  struct Share {
    size_t lane = 0;
    std::span<const Sample> samples;  // They belong to the batch, or to the room of divide().
  };

  LaneLayout(size_t lanes, size_t run_size);

  size_t lanes() const { return runs_.size(); }
  // Series with neighbouring slots are mostly from one target. If they share a lane, fewer requests
  // need the texts of their labels. So this is the number of a stretch of slots. Stretches get
  // longer with the slots, so that the lanes have about equal shares however many series there are.
  // The lane is chosen before relabelling, because Prometheus chooses its shard there.
  uint64_t hash_of(const Series& received) const {
    const uint32_t slot = received.slot();
    const int bits = std::min<int>(std::bit_width(slot / (2 * stretches_)), stretch_bits_max);
    return (slot >> bits) + bits * stretches_;
  }
  // Returns the shares that aren't empty, in the order of the lanes.
  std::vector<Share> divide(std::span<const Sample> samples, std::vector<Sample>& room) const;

  SeriesRuns& runs_of(size_t lane) { return runs_[lane]; }
  // Forgets the sources that have sent nothing since the last sweep.
  void sweep();

 private:
  static constexpr int stretch_bits_max = 11;

  const uint32_t stretches_;  // The number of them after which they get twice as long.
  std::deque<SeriesRuns> runs_;
};

}  // namespace alloy::prometheus::remote_write
