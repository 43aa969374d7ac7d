// Computes the keys of targets, by which the nodes of a cluster agree on who scrapes which target.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "signals/targets.h"

namespace alloy {

// Hashes the target's labels except those that start with "__meta_", which differ from node to node
// and from one discovery to the next.
inline uint64_t cluster_key(const Target& target) {
  constexpr std::string_view volatile_prefix = "__meta_";
  size_t first = 0;
  while (first < target.size() && !target[first].name.starts_with(volatile_prefix)) ++first;
  if (first == target.size()) return target.hash();
  std::vector<Label> kept;
  for (size_t i = 0; i < target.size(); ++i)
    if (!target[i].name.starts_with(volatile_prefix)) kept.push_back(target[i]);
  return Target::from_sorted(kept).hash();
}

}  // namespace alloy
