// Estimates the lag of a consumer in seconds, from the time when its committed offset was the
// newest.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "base/clock.h"
#include "components/shared/kafka/cluster_state.h"

namespace alloy::prometheus::exporter_kafka {

using kafka::PartitionKey;

enum class LagKind : unsigned char { interpolated, extrapolated };

struct Lag {
  Duration behind{};
  LagKind kind = LagKind::interpolated;
};

// The newest offsets of partitions as they were at earlier scrapes.
class OffsetHistory {
 public:
  explicit OffsetHistory(size_t offsets_max) : offsets_max_(offsets_max) {}

  void add(const PartitionKey& partition, int64_t newest, WallTime now);
  // Returns nothing until two different offsets of the partition were seen.
  std::optional<Lag> lag(const PartitionKey& partition, int64_t committed, WallTime now) const;
  // Forgets the partitions that haven't been updated since `time`.
  void forget_before(WallTime time);

 private:
  struct Point {
    int64_t offset = 0;
    WallTime time;
  };
  struct Partition {
    std::deque<Point> points;  // Sorted by rising offset.
    WallTime seen;
  };

  const size_t offsets_max_;
  std::map<PartitionKey, Partition> partitions_;
};

}  // namespace alloy::prometheus::exporter_kafka
