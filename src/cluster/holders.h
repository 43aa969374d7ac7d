// Gives a shared target only to a node that has it. A target stays with its usual owner, unless
// that node has said that it neither has the component nor works on the target under another name.
//
// No node stands in while fewer have the target than lack it. A share thus at most doubles, where
// the first node of a rollout would otherwise get the targets of the whole cluster.
//
// Nodes that say nothing keep their usual targets and get no others, since they wouldn't know.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/ring.h"

namespace alloy::cluster {

// A node with more says nothing of them, so that its notice stays within the limit of a message.
inline constexpr size_t held_components_max = 16'384;
inline constexpr size_t held_targets_max = 65'536;

// What one node says about the work that it shares. Both lists are sorted.
struct Holding {
  std::vector<uint64_t> components;  // These are the keys of their ids.
  // The targets that it works on now or soon. It only lists them for a node with a component that
  // it lacks, because a rollout may have renamed, divided or joined components.
  std::optional<std::vector<uint64_t>> targets = {};

  bool operator==(const Holding&) const = default;
};
using Holdings = std::map<std::string, std::shared_ptr<const Holding>>;  // The key is the node.

// Says who gets the targets of one component, which the node `self` has.
class Holders {
 public:
  struct Work {
    uint64_t component = 0;
    uint64_t kind = 0;  // It tells apart different work on the same target.

    uint64_t listed_key(uint64_t key) const { return key ^ kind; }
  };

  // The name belongs to the caller. `others` may be null.
  Holders(const std::string& self, std::shared_ptr<const Holdings> others, Work work);

  // Returns `usual`, which may be null, or the node of the ring that stands in for it.
  const std::string* owner(uint64_t key, const std::string* usual, const Ring& ring) const;
  bool is_lacked_in(const Ring& ring) const;

 private:
  struct Node {
    const std::string* name;
    uint64_t name_key;
    const std::vector<uint64_t>* targets;  // It is null if the node has the component.
  };

  bool has(const Node& node, uint64_t key) const;

  std::shared_ptr<const Holdings> others_;
  Work work_;
  std::map<std::string_view, Node> lacking_;  // `others_` owns the names.
  std::vector<Node> heirs_;
};

}  // namespace alloy::cluster
