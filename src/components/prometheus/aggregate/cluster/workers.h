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
  // A twin is a component with the same rules and another name. A member with other rules under
  // the same name, or that hasn't said which it has, is a worker too.
  enum class Answer : uint8_t { none, runs_component, has_other_rules, lacks_component, runs_twin };

  // Updates the list of members that currently take part in the cluster.
  void follow(const ClusterView& view, const Clock& clock);
  void note_answer(const std::string& member, Answer answer);
  void ask_again(const std::string& member);
  // A singleton component may later run on any node, so all nodes can count as workers.
  void take_all_for_workers(bool are_all) { are_all_workers_ = are_all; }
  // Returns the members whose answer is missing or may have changed.
  std::vector<std::string> members_to_ask(SteadyTime now);
  // Returns the arrival times of the new members that haven't said whether they are workers.
  std::vector<SteadyTime> silent_newcomers() const;
  const cluster::Ring& ring();

  // The disk says whether this node had peers before the restart.
  enum class Past : uint8_t { unknown, alone, with_peers };
  void remember(Past past) { past_ = past; }
  bool has_peers() const;
  // Tells whether other nodes are likely to go on without this one.
  bool is_cut_off() const {
    return is_split_off_ || past_ == Past::with_peers || is_stranded_ ||
           has_answer(Answer::runs_twin);
  }
  // Tells whether this node only presumes to be cut off: it knows no peers and failed to join.
  bool is_stranded() const { return is_stranded_; }
  bool has_answer(Answer answer) const;
  // Tells whether some member may send series unaggregated that this node would aggregate.
  bool is_mixed() const {
    return has_answer(Answer::lacks_component) || has_answer(Answer::has_other_rules);
  }
  // Returns the members that have said that they don't run the component.
  std::set<std::string, std::less<>> lacking() const;

 private:
  struct Member {
    Answer answer = Answer::none;
    bool is_worker = false;
    SteadyTime came_at;
    SteadyTime next_request;
  };

  std::map<std::string, Member> members_;  // All members except this node.
  cluster::Ring members_ring_;
  cluster::Ring ring_;
  std::string self_;
  bool takes_part_ = false;
  Past past_ = Past::unknown;
  bool is_stranded_ = false;
  bool is_split_off_ = false;
  bool are_all_workers_ = false;
  SteadyTime misses_worker_until_ = SteadyTime::min();
};

}  // namespace alloy::prometheus::aggregate
