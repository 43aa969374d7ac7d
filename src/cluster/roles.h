// The roles of all nodes. They are gossiped with Lamport times on top of the membership, as in
// Grafana Alloy. Like Membership, this is a state machine that only reacts to calls.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cluster/gossip/messages.h"

namespace alloy::cluster {

struct Peer {
  std::string name;
  Address address;
  bool is_self = false;
  NodeRole role = NodeRole::viewer;
};

class Roles {
 public:
  // Queues a message for gossip. `finished` is called when it has been sent often enough.
  using Broadcast = std::function<void(const RoleChange& change, std::function<void()> finished)>;
  // Something about the peers or their roles changed.
  using Changed = std::function<void()>;

  Roles(std::string name, Address address, Broadcast broadcast, Changed changed);

  // Only allows viewer -> participant -> terminating. Any other change fails with "invalid
  // transition from A to B".
  Result<> change_own_role(NodeRole to, std::function<void()> told);

  // Gossips this node's role again. A peer that took it for dead has forgotten the role, and would
  // give it no work until the next full state exchange.
  void repeat_own_role() const;

  // Returns false and ignores the change if no honest node could have sent it.
  bool on_gossip(const RoleChange& change);
  // The roles in a push/pull exchange.
  RoleTable table() const;
  // Merges a peer's roles, and returns the number of entries that no honest node would send.
  size_t merge(const RoleTable& remote);

  void on_join(std::string_view name, const Address& address);
  void on_leave(std::string_view name);

  NodeRole own_role() const { return own_role_; }
  uint64_t lamport_time() const { return time_; }
  // Returns the peers sorted by name, including this node.
  std::vector<Peer> peers() const;
  size_t peer_count() const { return peers_.size(); }
  const std::map<std::string, RoleChange, std::less<>>& known() const { return known_; }

 private:
  uint64_t tick() { return ++time_; }
  void observe(uint64_t time) {
    if (time >= time_) time_ = time + 1;
  }
  bool is_plausible(uint64_t time) const;
  bool take(RoleChange change);
  void remember_stranger(const std::string& name);

  std::string name_;
  Broadcast broadcast_;
  Changed changed_;
  uint64_t time_ = 0;
  NodeRole own_role_ = NodeRole::viewer;
  // This may include nodes that aren't peers yet, since a role can arrive before the membership.
  std::map<std::string, RoleChange, std::less<>> known_;
  // Nodes that weren't members when their role was received, in order.
  std::deque<std::string> strangers_;
  std::map<std::string, Address, std::less<>> peers_;
};

}  // namespace alloy::cluster
