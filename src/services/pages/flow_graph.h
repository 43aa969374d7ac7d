// The components of one or more modules as a graph: where data goes, and how much of it.
#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "services/pages/program_state.h"

namespace alloy::pages {

struct FlowEdge {
  const ComponentState* from = nullptr;
  const ComponentState* to = nullptr;
  // True if data flows along the edge, false for a mere reference, such as into a module.
  bool is_flow = true;
  // Items per second, by signal, as the sender counts them. If it has no counter, this is its input
  // minus what it dropped.
  std::array<double, signals_count> rates{};
};

struct FlowGraph {
  std::vector<const ComponentState*> nodes;
  std::vector<FlowEdge> edges;
};

// The components of these modules ("" is the root) and what connects them. The state must outlive
// the graph.
FlowGraph make_flow_graph(const ProgramState& state,
                          const std::set<std::string, std::less<>>& modules);

// Leaves only the component with this id and what is before and after it: the nearest `nodes_max`
// on each side. Returns how many more there are.
size_t keep_around(FlowGraph& graph, std::string_view id, size_t nodes_max);

}  // namespace alloy::pages
