// Says which node runs a group of singletons: a pure function of the ring and of the groups that
// the nodes have announced to each other.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/ring.h"

namespace alloy::cluster {

// The sorted keys of the ids of components that must run on the same node. It isn't empty.
using SingletonGroup = std::vector<uint64_t>;
using SingletonGroups = std::set<SingletonGroup>;

struct SingletonNotice {
  static Result<SingletonNotice> decode(std::string_view message);
  std::string encode() const;

  std::string node;
  uint64_t process = 0;  // A random number, which shows that a node has been restarted.
  SingletonGroups groups = {};
};

struct SingletonOffers {
  // Older releases run all their singletons on one node, whatever the others decide.
  enum class Claim : uint8_t { none, if_first_on_ring, if_first_with_singletons };
  struct Offer {
    // Nodes with equal groups share them. It is null if the node has announced none.
    std::shared_ptr<const SingletonGroups> groups = nullptr;
    Claim claim = Claim::none;

    bool operator==(const Offer&) const = default;
  };

  // Returns the node of an older release that runs all singletons, or an empty text.
  std::string claimant(const Ring& ring) const;
  // Tells whether `self`, which has the group, runs it.
  bool is_runner(const std::string& self, const SingletonGroup& group, const Ring& ring) const;

  // A node that is missing here hasn't answered yet, and is taken to have the same groups.
  std::map<std::string, Offer> of_others;
};

}  // namespace alloy::cluster
