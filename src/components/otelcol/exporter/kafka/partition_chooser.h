// Picks partitions in ways that librdkafka does not have. From any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"

namespace alloy::otelcol::exporter_kafka {

class PartitionChooser {
 public:
  enum class Way : unsigned char { round_robin, least_backup };
  explicit PartitionChooser(Way way) : way_(way) {}

  // There is at least one partition.
  int32_t choose(std::string_view topic, int32_t partitions);
  // Notes that a message to this partition is no longer in flight.
  void release(std::string_view topic, int32_t partition);

 private:
  struct Topic {
    int32_t next = 0;
    std::vector<int64_t> under_way;  // The index is the partition.
  };
  const Way way_;
  Mutex mutex_;
  std::map<std::string, Topic, std::less<>> topics_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::exporter_kafka
