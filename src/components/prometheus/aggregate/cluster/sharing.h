// Ensures that each result has one writer in a cluster. It sends samples to the node that owns
// their result, and moves totals when the owner changes.
//
// The owner remembers the last value of each series, so it doesn't matter which node scrapes a
// target. All outgoing records wait in one queue, and their destination is decided anew in each
// round: the queue needs no repair when a node fails or the nodes briefly disagree.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/aggregate/cluster/copies.h"
#include "components/prometheus/aggregate/cluster/owners.h"
#include "components/prometheus/aggregate/cluster/workers.h"
#include "services/cluster/cluster_calls.h"

namespace alloy::prometheus::aggregate {

// This class is only used on the component's strand.
class Sharing {
 public:
  enum class Mode : uint8_t {
    off,        // This node alone computes its results.
    singleton,  // This node has the results now, but they may move to another.
    clustered,
  };

  // All arguments must outlive this object.
  Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls, Aggregator& aggregator);

  void remember(Workers::Past past) { workers_.remember(past); }
  void configure(const Arguments& arguments, uint64_t rules_key);
  void set_mode(Mode mode);
  Task<> run(StopToken stop);
  // Gives up the totals if the program has been paused for so long that others may have taken over.
  void notice_pause();
  // Tells whether no interval may be closed, because a new member doesn't answer. It already
  // scrapes its targets, and may be holding their samples.
  bool awaits_newcomer();
  // Waits until each other node has its copy of the state, and so has shown that it hasn't taken
  // over. Returns false if the results that belong to this state must not be sent any more.
  Task<bool> deposit(std::string state, StopToken stop);
  void drop_results(size_t samples);
  // After run(), hands all totals to the other nodes. What they don't take returns to the
  // aggregator.
  Task<> leave();
  // Finds out which of the other nodes have removed the component too.
  Task<> ask_who_goes_on();

  // Tells whether the singletons that feed the component run on another node.
  bool has_lost_sources();
  void forget_totals();
  bool follows_singletons() const { return followed() != nullptr; }
  // Tells whether another node may go on with the results while this one is away.
  bool is_replaceable() const;
  bool is_stranded() const { return workers_.is_stranded(); }
  // Tells whether this node may send its remaining totals at a stop. A successor may have begun at
  // zero, and an old total after that zero would be a spike.
  bool is_last_writer() const;
  bool has_other_members() const { return cluster_.view()->ring.names().size() > 1; }
  bool has_raw_members() const { return workers_.has_answer(Workers::Answer::lacks_component); }
  // Tells whether this node's targets go to a member that has taken over none of its aggregates.
  bool leaves_targets_to_strangers() const;
  // Returns why samples were held up or dropped since the last call, or an empty text.
  std::string take_problem();

 private:
  struct Round;
  struct Deposit;
  // After a longer pause, the others may have taken this node for dead.
  static constexpr Duration pause_max = 10s;
  // The longest wait that is still healthy; it exceeds a handover plus one unanswered call.
  static constexpr Duration healthy_wait_max = 20s;
  static constexpr std::string_view handover_suffix = "/handover";
  static constexpr std::string_view copy_suffix = "/copy";
  static constexpr std::string_view left_copy_suffix = "/left-copy";

  Result<> take(std::string_view message);
  Result<> confirm_handover(std::string_view node);
  Result<> take_copy(std::string_view message);
  Result<> take_left_copy(std::string_view message);
  void leave_copies(TaskGroup& calling);
  Task<> leave_copy(CopyPart copy);
  bool is_slow(const std::string& node) const {
    return busy_nodes_.contains(node) || failed_nodes_.contains(node);
  }
  const std::string* stand_in_for(const std::string& node) const;
  Result<> confirm_twin(std::string_view node);
  Deposit divide_state(std::string_view state);
  Task<> send_copy(std::string node, Deposit* deposit);
  std::shared_ptr<const std::vector<uint64_t>> followed() const;
  void return_from_absence();
  int64_t now_ms() const { return to_unix_milliseconds(component_.clock.wall()); }
  void follow_cluster();
  bool follow_isolation(const ClusterView& view);
  void set_owners(Owners owners);
  void ask_members(TaskGroup& calling);
  Task<> ask_for_component(std::string node);
  void follow_rules(TaskGroup& calling);
  void announce_rules();
  Task<> ask_for_ways(std::string node, std::string query);
  Task<> ask_for_handover(std::string node);
  void watch_workers(TaskGroup& calling);
  Task<> ask_for_answer(std::string node);
  void distribute(TaskGroup& sending);
  void route(const Record& record, std::string_view bytes, Round& round);
  Task<> send(std::string node, std::deque<std::string> messages);

  const Options& component_;
  Cluster& cluster_;
  ClusterCalls& calls_;
  Aggregator& aggregator_;
  Counter& sent_bytes_;
  Counter& dropped_;

  Mode mode_ = Mode::off;
  Duration stale_after_{};
  Duration copy_lifetime_{};
  std::string twin_id_;  // The cluster call id shared by all components with the same rules.
  int64_t life_ = now_ms();
  uint64_t adoptions_ = 0;
  // For each node that hasn't taken its latest copy, the time at which its older copies expire.
  std::map<std::string, int64_t> unsure_until_ms_;
  Workers workers_;
  OtherRules other_rules_;
  std::vector<MemberRules> applied_rules_;  // The rules last given to the aggregator.
  Cluster::Subscription offer_;
  Owners owners_;
  std::optional<Owners> heirs_;  // Who would own the results if this node left.
  WallTime awake_;               // When the process last ran, to detect pauses.
  SteadyTime held_until_{};      // After a pause, a singleton waits until this time.
  std::optional<SteadyTime> cut_off_since_;
  SteadyTime peers_seen_ = SteadyTime::min();
  bool has_left_peers_ = false;
  bool has_kept_samples_ = false;  // In the last exchange, samples were held for a handover.
  bool is_held_ = false;           // This node neither aggregates nor sends results.
  std::string node_label_;
  std::vector<std::string> cut_off_nodes_;  // The nodes on our side of a network split.
  std::deque<std::string> waiting_;         // Batches of encoded records, the oldest first.
  // True if the node is being sent totals or overdue samples.
  std::map<std::string, bool> busy_nodes_;
  std::set<std::string> failed_nodes_;  // Nodes to which the last send failed.
  std::set<std::string> asked_nodes_;
  std::set<std::string> watched_nodes_;  // Nodes with a pending ask_for_answer().
  std::map<std::string, SteadyTime> unanswered_since_;
  Duration watch_interval_{};
  SteadyTime next_watch_;
  std::string last_error_;
  std::string problem_;
  std::atomic<size_t> waiting_bytes_ = 0;
  std::atomic<bool> is_silent_ = false;  // This node is cut off and has no label yet.

  Mutex mutex_;
  std::vector<std::string> received_ GUARDED_BY(mutex_);
  std::set<std::string, std::less<>> lacking_ GUARDED_BY(mutex_);  // Nodes without this component.
  // Owner nodes that have asked for a component with the same rules under another name.
  std::set<std::string> doubted_ GUARDED_BY(mutex_);
  uint64_t ring_key_ GUARDED_BY(mutex_) = 0;
  Copies copies_ GUARDED_BY(mutex_);
  // The nodes that count as owners, and for which this node holds no totals or overdue samples.
  std::set<std::string, std::less<>> handed_over_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::aggregate
