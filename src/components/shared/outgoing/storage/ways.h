// Tracks the routes to a queue's destinations, which tell whether a change affects its open batch.
#pragma once

#include <cstdint>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

// Marks the destinations as alternatives: gathered data needn't wait while one of them remains.
OutputIdentity as_one_backend(OutputIdentity destinations);
size_t count_backends(const OutputIdentity& destinations);

// A list has a destination once per route to it. In a long list, these entries are merged.
OutputIdentity with_joined_ways(OutputIdentity destinations);

OutputIdentity behind_route(uint64_t route, OutputIdentity destinations);
// Returns the former destinations that are gone together with a route to them.
OutputIdentity gone_with_route(OutputIdentity former, const OutputIdentity& next);

}  // namespace alloy::outgoing
