// Describes the nodes of the cluster for the API, the pages and support bundles.
#pragma once

#include <vector>

#include "services/cluster/cluster_service.h"
#include "services/http/http_service.h"

namespace alloy::app {

std::vector<Peer> describe_peers(const ClusterService& service);

}  // namespace alloy::app
