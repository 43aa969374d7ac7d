// The owners of keys when the work is shared by load: a pure function of a plan and of the nodes
// that take part. A key belongs to the node that it is pinned to, or else to the one that its group
// is pinned to, or else to its home, which a weighted ring of the nodes in its zone names.
//
// Nodes that leave need no new plan, so nothing depends on the coordinator being alive.
#pragma once

#include <memory>
#include <span>
#include <unordered_map>

#include "cluster/plan.h"
#include "cluster/ring.h"

namespace alloy::cluster {

class Placement {
 public:
  // Returns null where the plain ring decides. `participants` are sorted; those that the plan
  // doesn't know get no work. Rings are expensive, so those of `earlier` are used where they fit.
  static std::shared_ptr<const Placement> create(std::shared_ptr<const Plan> plan,
                                                 std::vector<std::string> participants,
                                                 const Placement* earlier = nullptr);

  // Returns the name of the node that owns the key, which is never null.
  const std::string* owner(uint64_t key, std::string_view zone) const {
    return locate(key, zone).owner;
  }

  struct Place {
    const std::string* owner;
    uint64_t group;
    bool is_zoned;  // The key's zone has a node.
  };
  Place locate(uint64_t key, std::string_view zone) const;
  // Tells whether the group belongs to this node when it isn't pinned.
  static bool is_home(uint64_t group, std::string_view node);

  const Plan& plan() const { return *plan_; }
  const std::vector<std::string>& participants() const { return participants_; }
  // The node's part of the plan's load, by its weight.
  Load fair_load(std::string_view node) const;

 private:
  struct Zone {
    Ring::TokenCounts counts;
    Ring ring;
  };
  void make_rings(const Placement* earlier);
  void place_pins();

  std::shared_ptr<const Plan> plan_;
  std::vector<std::string> participants_;
  std::map<std::string, Zone, std::less<>> zones_;  // The zone "" has all nodes.
  // The node of each pinned key; `plan_` owns the names.
  std::unordered_map<uint64_t, const std::string*> pins_;
  double load_per_weight_ = 0;
};

// Nodes that know the same participants get the same hash.
uint64_t hash_of_participants(std::span<const std::string> names);

}  // namespace alloy::cluster
