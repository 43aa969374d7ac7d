// The state of load sharing, as shown on the cluster page and in the metrics.
#pragma once

#include <deque>
#include <memory>

#include "base/clock.h"
#include "cluster/plan.h"

namespace alloy {

struct ClusterLoadState {
  struct Change {
    WallTime when;
    std::string reason;  // "join", "leave", or the name of a MoveReason.
    std::string from;    // `from` and `to` are empty if they stand for several nodes.
    std::string to;
    cluster::Load load = 0;  // Zero if the load is unknown.
  };

  std::shared_ptr<const cluster::Plan> plan;  // The plan in force; never null.
  std::string coordinator;
  cluster::Load own_load = 0;  // `own_load` and `own_largest` are the last measurements.
  cluster::Load own_largest = 0;
  std::deque<Change> changes;  // The latest changes, newest first.
  // Load moved since the start.
  std::array<cluster::Load, cluster::move_reasons.size()> moved = {};
};

}  // namespace alloy
