// What the page of the cluster and the metrics show about sharing by load.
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
    std::string from;    // Empty: several nodes. The same holds for the next one.
    std::string to;
    cluster::Load load = 0;  // Zero: unknown.
  };

  std::shared_ptr<const cluster::Plan> plan;  // The one in force; never null.
  std::string coordinator;
  cluster::Load own_load = 0;  // As last measured, like the next one.
  cluster::Load own_largest = 0;
  std::deque<Change> changes;  // The latest ones, the newest first.
  std::array<cluster::Load, cluster::move_reasons.size()> moved = {};  // Since this node started.
};

}  // namespace alloy
