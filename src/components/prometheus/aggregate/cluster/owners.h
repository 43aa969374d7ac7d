// Says which node of a cluster owns a result, and whether this node may already count it.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "services/cluster/cluster.h"

namespace alloy::prometheus::aggregate {

// A default-constructed object makes this node the owner of all aggregation results.
class Owners {
 public:
  // A new owner waits at least this long for the totals of the former one before it counts samples.
  static constexpr Duration handover_time = 5s;

  // Takes the current hash ring. Returns true if ownership or a handover may have changed.
  bool follow(const cluster::Ring& ring, const std::string& self, SteadyTime now);
  // Returns the nodes that haven't yet confirmed that they have handed over what is ours now.
  const std::set<std::string>& unconfirmed() const { return unconfirmed_; }
  void confirm(const std::string& node) { unconfirmed_.erase(node); }
  const std::vector<std::string>& names() const { return ring_.names(); }
  bool includes_self() const { return std::ranges::binary_search(names(), self_); }
  // Returns a hash that is equal on nodes that agree about the owners.
  uint64_t key() const;
  // Returns the owners after this node has left.
  Owners without_self() const;

  // Returns the name of the owner, or null if it is this node.
  const std::string* other_owner(uint64_t key) const { return other_owner(ring_, key); }
  // Tells whether this node owns the key, and its handover is over.
  bool is_settled(uint64_t key) const;

 private:
  struct Former {
    cluster::Ring ring;
    SteadyTime until;
  };

  const std::string* other_owner(const cluster::Ring& ring, uint64_t key) const;

  std::string self_;  // This node's name; empty until the cluster is first seen.
  cluster::Ring ring_;
  std::vector<Former> former_;
  std::set<std::string> unconfirmed_;
};

}  // namespace alloy::prometheus::aggregate
