// Lets a component share work only with the nodes of a cluster that have it too.
#pragma once

#include "component/component.h"
#include "services/cluster/cluster.h"

namespace alloy {

// Tells the other nodes that this one does its share of the component's work, while the result
// lives. A rollout may rename the component, so one with the same description and an id that this
// node lacks is taken for the same.
[[nodiscard]] Cluster::Subscription offer_work(const Options& component,
                                               std::string_view description);

// Returns a view in which no work belongs to a node that is known to lack the component.
std::shared_ptr<const ClusterView> view_for(const Options& component, const Cluster& cluster);
std::shared_ptr<const ClusterView> view_for(uint64_t component,
                                            std::shared_ptr<const ClusterView> view);

}  // namespace alloy
