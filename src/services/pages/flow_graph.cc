#include "services/pages/flow_graph.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include <fmt/format.h>

namespace alloy::pages {
namespace {

using Rates = std::array<double, signals_count>;

// Computes on demand how much data leaves each component.
class Outflows {
 public:
  explicit Outflows(const std::vector<FlowEdge>& edges) {
    for (const FlowEdge& edge : edges)
      if (edge.is_flow) before_[edge.to].push_back(edge.from);
  }

  // Previous components are visited first. This isn't recursive, because a chain can have any
  // length.
  Rates of(const ComponentState& component) {
    std::vector<const ComponentState*> open = {&component};
    while (!open.empty()) {
      const ComponentState* next = open.back();
      if (begun_.insert(next).second) {
        for (const ComponentState* other : before_[next])
          if (!begun_.contains(other)) open.push_back(other);
        continue;
      }
      open.pop_back();
      if (!known_.contains(next)) known_[next] = compute(*next);
    }
    return known_[&component];
  }

 private:
  Rates compute(const ComponentState& component) {
    Rates in{};
    Rates out{};
    Rates dropped{};
    std::array<bool, signals_count> counts_in{};
    std::array<bool, signals_count> counts_out{};
    for (const FlowRate& flow : component.flows) {
      const auto signal = static_cast<size_t>(flow.signal);
      if (flow.part == Part::in) in[signal] += flow.rate, counts_in[signal] = true;
      if (flow.part == Part::out) out[signal] += flow.rate, counts_out[signal] = true;
      if (flow.part == Part::lost || flow.part == Part::left_out) dropped[signal] += flow.rate;
    }
    Rates came{};
    for (const ComponentState* other : before_[&component]) {
      const auto theirs = known_.find(other);
      if (theirs == known_.end()) continue;  // In a cycle, there is no better order.
      for (size_t i = 0; i < signals_count; ++i) came[i] += theirs->second[i];
    }
    for (size_t i = 0; i < signals_count; ++i) {
      if (counts_out[i]) continue;
      out[i] = std::max(0.0, (counts_in[i] ? in[i] : came[i]) - dropped[i]);
    }
    return out;
  }

  std::unordered_map<const ComponentState*, std::vector<const ComponentState*>> before_;
  std::unordered_set<const ComponentState*> begun_;
  std::unordered_map<const ComponentState*, Rates> known_;
};

std::string id_in(const ComponentInfo& info, const std::string& local_id) {
  return info.module_id.empty() ? local_id : fmt::format("{}/{}", info.module_id, local_id);
}

}  // namespace

FlowGraph make_flow_graph(const ProgramState& state,
                          const std::set<std::string, std::less<>>& modules) {
  FlowGraph graph;
  std::unordered_map<std::string_view, const ComponentState*> by_id;
  for (const ComponentState& component : state.components) {
    if (!modules.contains(component.info.module_id)) continue;
    graph.nodes.push_back(&component);
    by_id.emplace(component.id, &component);
  }
  const auto connect = [&](const ComponentState& from, const std::string& to, bool is_flow) {
    const auto found = by_id.find(id_in(from.info, to));
    if (found != by_id.end()) graph.edges.push_back({&from, found->second, is_flow});
  };
  for (const ComponentState* node : graph.nodes) {
    const ComponentInfo& info = node->info;
    const std::set<std::string_view> next(info.data_flow_edges_to.begin(),
                                          info.data_flow_edges_to.end());
    for (const std::string_view to : next) connect(*node, std::string(to), true);
    // The data flow inside a module isn't visible from outside.
    for (const std::string& to : info.references_to) {
      const auto other = by_id.find(id_in(info, to));
      if (other == by_id.end()) continue;
      const bool is_module =
          !info.created_module_ids.empty() || !other->second->info.created_module_ids.empty();
      if (is_module) connect(*node, to, false);
    }
  }
  Outflows outflows(graph.edges);
  for (FlowEdge& edge : graph.edges)
    if (edge.is_flow) edge.rates = outflows.of(*edge.from);
  return graph;
}

size_t keep_around(FlowGraph& graph, std::string_view id, size_t nodes_max) {
  const auto start = std::ranges::find(graph.nodes, id, &ComponentState::id);
  std::unordered_set<const ComponentState*> kept;
  size_t left_out = 0;
  for (const bool is_forward : {true, false}) {
    if (start == graph.nodes.end()) break;
    std::unordered_map<const ComponentState*, std::vector<const ComponentState*>> next;
    for (const FlowEdge& edge : graph.edges) {
      const auto [from, to] =
          is_forward ? std::pair(edge.from, edge.to) : std::pair(edge.to, edge.from);
      next[from].push_back(to);
    }
    std::vector<const ComponentState*> found = {*start};  // Ordered by distance from the start.
    std::unordered_set<const ComponentState*> seen = {*start};
    for (size_t i = 0; i < found.size(); ++i)
      for (const ComponentState* other : next[found[i]])
        if (seen.insert(other).second) found.push_back(other);
    const size_t shown = std::min(found.size(), nodes_max + 1);
    left_out += found.size() - shown;
    kept.insert(found.begin(), found.begin() + static_cast<ptrdiff_t>(shown));
  }
  std::erase_if(graph.nodes, [&](const auto* node) { return !kept.contains(node); });
  std::erase_if(graph.edges, [&](const FlowEdge& edge) {
    return !kept.contains(edge.from) || !kept.contains(edge.to);
  });
  return left_out;
}

}  // namespace alloy::pages
