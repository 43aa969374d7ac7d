// The dependencies between nodes as numbers. Determines the order of evaluation and finds cycles.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

namespace alloy::runtime {

class Graph {
 public:
  explicit Graph(size_t nodes) : dependencies_(nodes), dependants_(nodes) {}

  // Records that `from` depends on `to`. All edges from one node must be added consecutively. A
  // repeated edge is ignored and returns false.
  bool add_edge(uint32_t from, uint32_t to);

  size_t size() const { return dependencies_.size(); }
  std::span<const uint32_t> dependencies(uint32_t node) const { return dependencies_[node]; }
  std::span<const uint32_t> dependants(uint32_t node) const { return dependants_[node]; }

  // Returns the nodes with dependencies first, and otherwise by number. The graph must be acyclic.
  std::vector<uint32_t> order() const;
  // The sets of nodes that depend on each other, and the single ones that depend on themselves.
  std::vector<std::vector<uint32_t>> cycles() const;
  // Returns a shortest way from a node of the cycle back to itself.
  std::vector<uint32_t> way_round(uint32_t node, std::span<const uint32_t> cycle) const;
  // Returns each node's height, the length of the longest chain of nodes that depend on it. Nodes
  // of equal height are independent, and all that depend on a node have a smaller height.
  std::vector<uint32_t> heights(std::span<const uint32_t> order) const;

 private:
  std::vector<std::vector<uint32_t>> dependencies_;
  std::vector<std::vector<uint32_t>> dependants_;
};

}  // namespace alloy::runtime
