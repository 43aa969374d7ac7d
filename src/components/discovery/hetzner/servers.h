// Converts Hetzner's servers to targets.
#pragma once

#include <vector>

#include "components/shared/target_groups.h"
#include "text/json_document.h"

namespace alloy::discovery::hetzner {

// Pages of the lists of servers and of networks of the cloud's API.
std::vector<Target> cloud_targets(JsonNode servers, const std::vector<JsonNode>& networks,
                                  int port);
// Creates targets from the response of the API for dedicated servers.
std::vector<Target> robot_targets(JsonNode servers, int port);

}  // namespace alloy::discovery::hetzner
