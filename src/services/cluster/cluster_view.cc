// Computes which node owns a key, and for which period, from a view of the cluster.
#include <algorithm>

#include "cluster/offers.h"
#include "cluster/placement.h"
#include "services/cluster/cluster.h"

namespace alloy {

const std::string* ClusterView::owner(uint64_t key, std::string_view zone) const {
  return able_owner(key, ring, placement ? placement->owner(key, zone) : ring.owner(key));
}

// Nodes that lack the component can't just be left out of the ring: Grafana Alloy or an older
// release would get some of their keys without knowing. So a hash picks a node that has it.
const std::string* ClusterView::able_owner(uint64_t key, const cluster::Ring& among,
                                           const std::string* usual) const {
  if (usual == nullptr || !lacking.contains(*usual)) return usual;
  const std::string* winner = usual;
  uint64_t highest = 0;
  for (const auto& [name, node_key] : heirs) {
    uint64_t lot = (key ^ node_key) * 0x9e3779b97f4a7c15;
    lot = (lot ^ lot >> 32) * 0xbf58476d1ce4e5b9;
    if (lot < highest || !std::ranges::binary_search(among.names(), name)) continue;
    highest = lot;
    winner = &name;
  }
  return winner;
}

// A node waits for --cluster.wait-for-size, which keeps the smaller side of a split from running
// its own singletons.
bool ClusterView::runs_singletons(const cluster::SingletonGroup& group) const {
  return is_ready && (offers ? offers->is_runner(self, group, ring) : leads(group.front()));
}

std::optional<ClusterTerm> ClusterView::term(uint64_t key, std::string_view zone) const {
  if (!is_ready) return std::nullopt;
  const std::string* last = owner(key, zone);
  bool is_own = is_self(last);
  ClusterTerm term;
  for (const Step& step : steps) {
    const std::string* next = able_owner(
        key, step.ring, step.placement ? step.placement->owner(key, zone) : step.ring.owner(key));
    if (is_self(next) == is_own) {
      last = next;
      continue;
    }
    const std::string* other = is_own ? next : last;
    const bool is_announced = other == nullptr || !unannounced.contains(*other);
    if (is_own) {
      // The new owner doesn't support announcements, so it has taken over already.
      if (!is_announced) return std::nullopt;
      term.until = step.from;
      return term;
    }
    is_own = true;
    last = next;
    if (is_announced) term.from = step.from;
  }
  if (!is_own) return std::nullopt;
  return term;
}

}  // namespace alloy
