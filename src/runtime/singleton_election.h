// Decides which singletons of a module this node of a cluster runs. Those that depend on each other
// form a group, and each group has its own node.
#pragma once

#include <functional>
#include <map>

#include "base/mutex.h"
#include "cluster/offers.h"
#include "runtime/graph/structure.h"
#include "services/cluster/cluster.h"

namespace alloy::runtime {

// Thread-safe, except for follow() and end().
class SingletonElection {
 public:
  // Without a cluster, this node is always elected.
  SingletonElection(Cluster* cluster, std::string module_id)
      : cluster_(cluster), module_id_(std::move(module_id)) {}

  // Computes the groups of singletons for the structure that is evaluated from now on.
  void find_groups(const Structure& structure);
  SingletonContext context_of(const Structure& structure, uint32_t index);
  // Makes this node a candidate to run the singleton, and tells whether it is elected. After the
  // first call for a group, the result only changes along with a call of `changed`.
  bool is_elected(const Node& node, const SingletonContext& context);
  // These withdraw this node's candidacy for one singleton, or for all that the graph no longer
  // has.
  void withdraw(const Node& node);
  void withdraw_removed(const Structure& structure);
  bool is_elsewhere(const Node& node);
  // Until end(), `changed` is called when a result of is_elected() changes. It must only queue
  // work.
  void follow(std::function<void()> changed);
  void end();

 private:
  struct Candidacy {
    cluster::SingletonGroup group;
    Cluster::Subscription offer;
    bool is_elected = false;
  };

  uint64_t key_of(const Node& node) const;

  Cluster* const cluster_;
  const std::string module_id_;
  Mutex mutex_;
  // Maps the index of a member to its group. Members without a group have no entry.
  std::map<uint32_t, std::shared_ptr<const cluster::SingletonGroup>> groups_ GUARDED_BY(mutex_);
  std::vector<bool> followers_ GUARDED_BY(mutex_);  // SingletonContext::is_follower, by member.
  // The key is the id of a singleton. The singletons of a group share one candidacy.
  std::map<std::string, std::shared_ptr<Candidacy>> candidacies_ GUARDED_BY(mutex_);
  Cluster::Subscription subscription_;
};

}  // namespace alloy::runtime
