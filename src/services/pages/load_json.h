// Describes how a cluster shares its work by load, for the page of the cluster.
#pragma once

#include "services/pages/json_writer.h"

namespace alloy {
class Cluster;
}

namespace alloy::pages {

// Writes one value, which is null unless this node was started to share by load.
void write_cluster_load(JsonWriter& json, const Cluster* cluster);

}  // namespace alloy::pages
