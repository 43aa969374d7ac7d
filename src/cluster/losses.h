// Tells from the nodes that have vanished whether the cluster may be going on without this node.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/clock.h"

namespace alloy::cluster {

class Losses {
 public:
  using Names = std::set<std::string>;

  // Updates the set of nodes. `others` are present but don't take part, such as leaving nodes.
  void follow(Names participants, const Names& others, SteadyTime now);
  // A node whose address refuses connections has exited, rather than being cut off by the network.
  void note_refusal(const std::string& node, SteadyTime now) { refusals_[node] = now; }
  // Tells whether this node is on a losing side of a split. That lasts until enough nodes join.
  bool is_cut_off() const { return is_cut_off_; }

 private:
  struct Loss {
    SteadyTime time;
    bool has_ended = false;
  };

  bool is_outweighed() const;

  bool is_cut_off_ = false;
  Names participants_;
  std::map<std::string, Loss> lost_;
  std::map<std::string, SteadyTime> refusals_;
};

// Tells whether this side of a network split keeps working instead of the other. Of equal halves,
// the one with the first node name wins.
bool outweighs(const Losses::Names& side, const Losses::Names& other);

}  // namespace alloy::cluster
