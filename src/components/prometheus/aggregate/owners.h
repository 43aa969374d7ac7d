// Says which node of a cluster owns a result, and whether this node may already count it.
#pragma once

#include <string>
#include <vector>

#include "services/cluster/cluster.h"

namespace alloy::prometheus::aggregate {

// By default, this node owns everything.
class Owners {
 public:
  // A new owner waits this long for the totals of the former one before it counts samples.
  static constexpr Duration handover_time = 5s;

  // Takes the ring that is valid now. Returns true if an answer below may have changed.
  bool follow(const ClusterView& view, const Clock& clock);
  // Returns the owners after this node has left.
  Owners without_self() const;

  // Returns the name of the owner, or null if it is this node.
  const std::string* other_owner(uint64_t key) const { return other_owner(ring_, key); }
  // Tells whether this node owns the key, and has done so for the time of a handover.
  bool is_settled(uint64_t key) const;

 private:
  struct Former {
    cluster::Ring ring;
    SteadyTime until;
  };

  const std::string* other_owner(const cluster::Ring& ring, uint64_t key) const;

  std::string self_;  // Empty until the first view.
  cluster::Ring ring_;
  std::vector<Former> former_;
};

}  // namespace alloy::prometheus::aggregate
