// Says who owns a key or runs a singleton, as far as a view of the cluster knows.
#include "cluster/singletons.h"
#include "services/cluster/cluster.h"
#include "services/cluster/terms.h"

namespace alloy {

const std::string* ClusterView::owner(uint64_t key, std::string_view zone) const {
  return usual_owner(*this, key, zone);
}

// A node waits for --cluster.wait-for-size, which keeps the smaller side of a split from running
// its own singletons.
bool ClusterView::runs_singletons(const cluster::SingletonGroup& group) const {
  return is_ready && (singletons ? singletons->is_runner(self, group, ring) : leads(group.front()));
}

std::optional<ClusterTerm> ClusterView::term(uint64_t key, std::string_view zone) const {
  return find_term(*this, [&](const auto& step) { return usual_owner(step, key, zone); });
}

}  // namespace alloy
