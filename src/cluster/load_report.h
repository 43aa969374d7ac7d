// Condenses the costs of a node's targets into a report, whose size doesn't depend on their number.
#pragma once

#include "cluster/placement.h"
#include "cluster/target_cost.h"

namespace alloy::cluster {

// Builds a node's load report from its targets' costs. Targets that the placement assigns to other
// nodes are left out, and those with the same key count as one.
LoadReport make_load_report(std::vector<TargetCost> costs, const Placement& placement,
                            std::string_view node);

}  // namespace alloy::cluster
