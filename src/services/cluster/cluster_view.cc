// From when until when a key is ours, as far as a view of the cluster knows.
#include "cluster/placement.h"
#include "cluster/singletons.h"
#include "services/cluster/cluster.h"

namespace alloy {

const std::string* ClusterView::owner(uint64_t key, std::string_view zone) const {
  return placement ? placement->owner(key, zone) : ring.owner(key);
}

// A node waits for --cluster.wait-for-size, which keeps the smaller side of a split from running
// its own singletons.
bool ClusterView::runs_singletons(const cluster::SingletonGroup& group) const {
  return is_ready && (singletons ? singletons->is_runner(self, group, ring) : leads(group.front()));
}

std::optional<ClusterTerm> ClusterView::term(uint64_t key, std::string_view zone) const {
  if (!is_ready) return std::nullopt;
  const std::string* last = owner(key, zone);
  bool is_own = is_self(last);
  ClusterTerm term;
  for (const Step& step : steps) {
    const std::string* next =
        step.placement ? step.placement->owner(key, zone) : step.ring.owner(key);
    if (is_self(next) == is_own) {
      last = next;
      continue;
    }
    const std::string* other = is_own ? next : last;
    const bool is_announced = other == nullptr || !unannounced.contains(*other);
    if (is_own) {
      // Handed over to a stranger, who has begun already.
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
