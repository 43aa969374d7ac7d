// Orders the updates of a running graph. Telemetry keeps flowing meanwhile, and must not take a
// route that exists in neither the old nor the new configuration.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "runtime/graph/structure.h"
#include "runtime/reload/standstill.h"

namespace alloy::runtime {

// Nodes that provide values come first, because they may wait for a server. A changing component
// comes after the nodes that stop sending data to it. If that is impossible, as when two labels are
// swapped, the sources of this data are stopped before the change and then rebuilt. A module that
// contains a source counts as one here. Changing components that send data to one another are
// updated consecutively, during a standstill.
struct UpdateOrder {
  std::vector<uint32_t> places;  // Indexes into the next graph's `order`.
  size_t pipelines_at = 0;       // Nodes that provide values come before this index.
  size_t stop_at = 0;            // The index in `places` before which the sources are stopped.
  std::vector<bool> changes;     // Tells for each node of the next structure whether it may change.
  // These nodes of the next graph may change, and are listeners, contain some, or give them values
  // after `pipelines_at`. A source that gives up a port must stop first if another needs the port,
  // or if it sends to a changing component. Otherwise, late data on that port would follow neither
  // the old nor the new route.
  std::vector<uint32_t> changing_servers;
  std::set<uint32_t> users_of_changes;
  // The next two lists hold node indices in the previous structure.
  std::vector<uint32_t> removed_sources;
  std::vector<uint32_t> rebuilt_sources;
  // Set if data from outside the module would pass a changed component that it is meant to bypass.
  bool reroutes_exports = false;
  bool changes_sources = false;  // Set if a running source may change, or is removed.
  // Both containers are keyed by indices into `places`. A standstill begins before the element at
  // its key, and ends after the element at the next index in `standstill_ends`.
  std::map<size_t, Standstill> standstills;
  std::set<size_t> standstill_ends;
  std::set<uint32_t> left_out;   // These nodes of the new graph aren't evaluated.
  std::set<uint32_t> postponed;  // Nodes evaluated afterwards; see find_postponed().
};
// `previous` is null at the first load. The nodes in `outdated` use a value that has changed.
UpdateOrder order_updates(const Structure* previous, const Structure& next,
                          const std::vector<uint32_t>& outdated = {});
// Tells whether new values for these nodes reach a server, and also another server or a component
// that takes telemetry. A server in a module only counts together with its own outputs.
bool needs_update_order(const Structure& structure, std::vector<uint32_t> nodes);
// Returns the nodes that depend on any node in `open`, directly or indirectly.
std::set<uint32_t> users_of(const Structure& structure, std::vector<uint32_t> open);
// Returns the nodes that neither change nor depend on one that does.
std::set<uint32_t> find_unreached(const Structure& structure, const std::vector<bool>& changes);
// Returns the nodes to evaluate after an ordered evaluation, which blocks its whole module and so
// must not wait for a server. These are the changing nodes that may ask a server, and those that
// need its answer together with another changing value. Each follows the nodes it uses. `holders`
// contain new file contents, and decide this for their own nodes. If a port has to change in step
// with a pipeline, no node is postponed.
std::set<uint32_t> find_postponed(const Structure& structure, const std::vector<bool>& changes,
                                  const std::vector<uint32_t>& outdated,
                                  const std::set<uint32_t>& holders);
// Tells whether the node gets its exports from a server, or has such a node in its modules.
bool may_wait_for_server(const Node& node);

// The nodes that send data to a module.
struct Senders {
  std::vector<uint32_t> sources;  // Node indices in the previous graph.
  std::set<uint32_t> users;       // Node indices in the new graph; evaluated later.
  bool has_export = false;        // Further senders may be outside of the module.
};
Senders find_senders(const Structure& previous, const Structure& next, const Node& module);

// A custom component may contain any component, so it is assumed to take telemetry.
bool may_take_telemetry(const Node& node);
bool is_listener(const Node& node);
// Tells whether the node is a listener, or has one in its modules.
bool has_listener(const Node& node);
// Tells whether the node is a source, or has one in its modules.
bool has_source(const Node& node);

// A node that fails keeps its former outputs. If the new configuration leads from them back to the
// node, data would circulate forever, so the node is marked as left behind until it succeeds.
void note_evaluation(const Structure& structure, const Member& member, const Outcome& outcome);

}  // namespace alloy::runtime
