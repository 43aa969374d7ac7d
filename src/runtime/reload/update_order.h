// Orders the updates of a graph that runs. Telemetry flows meanwhile, and must not take a way that
// neither the former nor the next text has.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "runtime/graph/structure.h"
#include "runtime/reload/standstill.h"

namespace alloy::runtime {

// Nodes that provide values come first, because they may wait for a server. A component that
// changes comes after the nodes that take their data away from it. If that is impossible, as at a
// swap of labels, the sources of this data are stopped before it changes, and built anew. A module
// with a source in it counts as one. Components that change and lead to one another are updated in
// a row, during a standstill.
struct UpdateOrder {
  std::vector<uint32_t> places;  // These are places in the next structure's `order`.
  size_t stop_at = 0;            // The sources stop before this element of `places`.
  // These are indices in the previous structure.
  std::vector<uint32_t> removed_sources;
  std::vector<uint32_t> rebuilt_sources;
  // A standstill begins before such an element of `places`, and ends after the next of the others.
  std::map<size_t, Standstill> standstills;
  std::set<size_t> standstill_ends;
};
// `previous` is null at the first load.
UpdateOrder order_updates(const Structure* previous, const Structure& next);

// A node that fails keeps its former outputs. If the next text leads from them back to it, data
// would go round for ever, so the node is left behind until it succeeds.
void note_evaluation(const Structure& structure, const Member& member, const Outcome& outcome);

}  // namespace alloy::runtime
