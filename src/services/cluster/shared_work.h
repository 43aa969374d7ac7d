// Lets a component share work only with the nodes of a cluster that have it too.
#pragma once

#include "component/component.h"
#include "services/cluster/cluster.h"

namespace alloy {

// Tells other nodes that this one shares the component's work, as long as the result lives. A
// rollout may rename the component, so a peer's component with an unknown id but the same
// description counts as the same.
[[nodiscard]] Cluster::Subscription offer_work(const Options& component,
                                               std::string_view description);

// Returns a view in which no work belongs to a node that is known to lack the component.
std::shared_ptr<const ClusterView> view_for(const Options& component, const Cluster& cluster);
std::shared_ptr<const ClusterView> view_for(uint64_t component,
                                            std::shared_ptr<const ClusterView> view);

}  // namespace alloy
