// Gives a component the descriptions that it has published on other nodes (shared_work.h).
#pragma once

#include "cluster/offers.h"
#include "services/cluster/cluster.h"

namespace alloy {

// Maps each participating node to its description. That is empty if the node lacks the component,
// and unset for this node and for nodes that announce nothing. The view owns the texts.
using MemberDescriptions = std::map<std::string, std::optional<std::string_view>>;

inline MemberDescriptions descriptions_of(std::string_view component, const ClusterView& view) {
  MemberDescriptions all;
  for (const std::string& name : view.ring.names()) {
    std::optional<std::string_view>& description = all[name];
    const auto* const components = view.offers ? view.offers->components_of(name) : nullptr;
    if (components == nullptr) continue;
    const auto found = components->find(cluster::string_key(component));
    description = found != components->end() ? found->second : std::string_view();
  }
  return all;
}

}  // namespace alloy
