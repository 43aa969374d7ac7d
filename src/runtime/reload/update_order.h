// Orders the evaluations of a graph that runs.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/graph/structure.h"

namespace alloy::runtime {

// Returns the places in `structure.order`. Nodes that provide values come first, because they may
// wait for a server, and telemetry would flow through a half-changed pipeline meanwhile.
std::vector<uint32_t> values_before_pipelines(const Structure& structure);

}  // namespace alloy::runtime
