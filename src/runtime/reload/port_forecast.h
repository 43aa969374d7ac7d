// Finds out which ports the listeners will have after a load, before any pipeline has changed.
// Blocks are evaluated on nodes that only decode their arguments, so nothing is built, bound or
// fetched.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/reload/preparation.h"

namespace alloy::runtime {

struct NodeForecast {
  struct Move {
    RunningNode source;
    std::set<std::string> ports;     // The port numbers that the source has now.
    std::set<std::string> given_up;  // The ports that the source releases; never empty.
    bool stays = false;              // The source isn't removed.
  };
  std::vector<Move> moves;    // These sources give up ports.
  bool may_redirect = false;  // The data that the node takes may reach another destination.
};

// Returns the sources that give up ports if this node, which may be a module, is removed.
std::vector<NodeForecast::Move> moves_at_removal(const RunningNode& node);

class PortForecast {
 public:
  using Values = std::map<const Node*, Value>;

  explicit PortForecast(const ControllerOptions& running);

  // Tells what happens if the node, which may be a module, gets this block.
  // Nodes that are added later see its new value.
  Task<NodeForecast> add(RunningNode node, BlockContext context);
  // Tells whether a source among the added nodes will listen on this port.
  bool is_wanted(const std::string& port) const { return wanted_.contains(port); }
  // Tells whether all blocks could be evaluated. The others may want any port.
  bool is_complete() const { return is_complete_; }

 private:
  const Services no_services_;
  Environment environment_;
  Values values_;
  std::set<std::string> wanted_;
  bool is_complete_ = true;
};

}  // namespace alloy::runtime
