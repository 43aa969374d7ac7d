// Knows which nodes of a cluster can own results, and whether this node has been cut off from them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "services/cluster/cluster.h"

namespace alloy::prometheus::aggregate {

// A member of the cluster is a worker if it runs the same component with clustering.
class Workers {
 public:
  enum class Answer : uint8_t { none, runs_component, lacks_component };

  // Takes the members that take part now.
  void follow(const ClusterView& view, const Clock& clock);
  void note_answer(const std::string& member, Answer answer);
  // A singleton may run on any member, without being there now.
  void take_all_for_workers(bool are_all) { are_all_workers_ = are_all; }
  // Returns the members whose answer is missing or may have changed.
  std::vector<std::string> members_to_ask(SteadyTime now);
  const cluster::Ring& ring();

  // Notes that this node had peers before it was restarted.
  void remember_peers() { had_peers_ = true; }
  bool has_peers() const;
  // Tells whether other nodes are likely to go on without this one.
  bool is_cut_off() const { return is_split_off_ || (members_.empty() && had_peers_); }
  // Tells whether some member takes its share of the targets without aggregating them.
  bool is_mixed() const;

 private:
  struct Member {
    Answer answer = Answer::none;
    bool is_worker = false;
    SteadyTime next_request;
  };

  std::map<std::string, Member> members_;  // This node isn't among them.
  cluster::Ring members_ring_;
  cluster::Ring ring_;
  std::string self_;
  bool takes_part_ = false;
  bool had_peers_ = false;
  bool is_split_off_ = false;
  bool are_all_workers_ = false;
  SteadyTime misses_worker_until_ = SteadyTime::min();
};

}  // namespace alloy::prometheus::aggregate
