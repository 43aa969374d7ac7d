// The labels by which a backend recognises the two senders of an HA pair. It stores their series
// once, without the replica's label. Mimir requires both labels:
// https://grafana.com/docs/mimir/latest/configure/configure-high-availability-deduplication/
#pragma once

#include <string>

#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::remote_write {

struct ReplicaLabels {
  std::string replica;  // No default: only the user knows if the backend deduplicates.
  std::string cluster = "cluster";

  bool is_replica(std::span<const Label> labels) const {
    return !value_of(labels, replica).empty() && !value_of(labels, cluster).empty();
  }
  bool operator==(const ReplicaLabels&) const = default;
};

}  // namespace alloy::prometheus::remote_write
