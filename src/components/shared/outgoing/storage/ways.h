// Tracks the routes to a queue's destinations, which tell whether a change affects its open batch.
#pragma once

#include <cstdint>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

// Marks the destinations as alternatives: an unsent batch needn't wait while any one remains.
OutputIdentity as_one_backend(OutputIdentity destinations);
size_t count_backends(const OutputIdentity& destinations);

// Merges the entries of a long list, which has each destination once per route to it.
OutputIdentity with_joined_ways(OutputIdentity destinations);

OutputIdentity behind_route(uint64_t route, OutputIdentity destinations);
// Returns the former destinations that were removed together with a route that led to them.
OutputIdentity gone_with_route(OutputIdentity former, const OutputIdentity& next);

}  // namespace alloy::outgoing
