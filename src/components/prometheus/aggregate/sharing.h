// Brings samples to the node of the cluster that owns their result, and moves totals when the
// owner changes.
//
// The owner remembers the last value of each series, so it doesn't matter which node scrapes a
// target. Whatever is on its way waits in one queue, and its destination is decided anew in each
// round: the queue needs no repair when a node fails or the nodes briefly disagree.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/aggregate/owners.h"
#include "services/cluster/cluster_calls.h"

namespace alloy::prometheus::aggregate {

// It is used on the component's strand.
class Sharing {
 public:
  // All arguments outlive it.
  Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls, Aggregator& aggregator);

  void configure(bool is_enabled, Duration stale_after);
  bool is_enabled() const { return is_enabled_; }
  Task<> run(StopToken stop);
  // After run(), hands all totals to the other nodes. What they don't take returns to the
  // aggregator.
  Task<> leave();
  // Returns why samples were held up or dropped since the last call, or an empty text.
  std::string take_problem() { return std::exchange(problem_, {}); }

 private:
  Result<> take(std::string_view message);
  void set_owners(Owners owners);
  void distribute(TaskGroup& sending);
  Task<> send(std::string node, std::deque<std::string> messages);

  const Options& component_;
  Cluster& cluster_;
  ClusterCalls& calls_;
  Aggregator& aggregator_;
  Counter& sent_bytes_;
  Counter& dropped_;

  std::atomic<bool> is_enabled_ = false;
  Duration stale_after_{};
  Owners owners_;
  std::deque<std::string> waiting_;  // Rows of records, the oldest first.
  std::set<std::string> busy_nodes_;
  std::string last_error_;
  std::string problem_;
  std::atomic<size_t> waiting_bytes_ = 0;

  Mutex mutex_;
  std::vector<std::string> received_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::aggregate
