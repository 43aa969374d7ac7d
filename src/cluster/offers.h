// What the nodes announce to each other: their groups of singletons, and the components that share
// work. Which node runs a group is a pure function of that and of the ring.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/ring.h"

namespace alloy::cluster {

// The sorted keys of the ids of components that must run on the same node. It isn't empty.
using SingletonGroup = std::vector<uint64_t>;
using SingletonGroups = std::set<SingletonGroup>;
// Maps the key of a component's id to the component's description of itself.
using ComponentOffers = std::map<uint64_t, std::string>;

struct OfferNotice {
  static Result<OfferNotice> decode(std::string_view message);
  std::string encode() const;

  std::string node;
  uint64_t process = 0;  // A random number, which shows that a node has been restarted.
  SingletonGroups groups = {};
  // Older releases send no components, and encode() omits them if the notice would be too long.
  std::optional<ComponentOffers> components = {};
};

struct Offers {
  // Older releases run all their singletons on one node, whatever the others decide.
  enum class Claim : uint8_t { none, if_first_on_ring, if_first_with_singletons };
  struct Offer {
    // Nodes with equal groups share one object. It is null if the node has announced none.
    std::shared_ptr<const SingletonGroups> groups = nullptr;
    Claim claim = Claim::none;
    // Nodes with equal components share one object. It is null if they aren't known.
    std::shared_ptr<const ComponentOffers> components = nullptr;

    bool operator==(const Offer&) const = default;
  };

  // Returns the node of an older release that runs all singletons, or an empty text.
  std::string claimant(const Ring& ring) const;
  // Tells whether the node `self`, which has the group of singletons, is the one that runs it.
  bool is_runner(const std::string& self, const SingletonGroup& group, const Ring& ring) const;
  // Returns null unless the node has announced its components.
  const ComponentOffers* components_of(const std::string& node) const;
  // Tells whether a node that lacks the component has one that may be the same under another id.
  bool may_be_renamed(uint64_t component, const ComponentOffers& theirs) const;

  bool operator==(const Offers&) const = default;

  // A node that is missing here hasn't answered yet, and is taken to have the same groups.
  std::map<std::string, Offer> of_others;
  ComponentOffers own = {};
};

}  // namespace alloy::cluster
