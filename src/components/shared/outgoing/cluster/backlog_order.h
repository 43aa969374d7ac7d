// Lets the backlogs of a cluster's nodes reach a backend in the order in which they arose.
//
// When work moves during an outage, the older samples of a series wait on one node and the newer
// ones on another. Backends refuse the older ones if they come second. So what a sender has queued
// since a change of the cluster waits while another node has something older from before or around
// that change. Each tenant is ordered by itself, and its oldest request never waits.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/outgoing/sender.h"
#include "services/cluster/cluster_poll.h"

namespace alloy::outgoing {

class BacklogOrder {
 public:
  struct Options {
    Cluster& cluster;
    ClusterPoll& poll;
    Clock& clock;
    Logger logger;
    std::string id;  // The same for this endpoint on all nodes.
  };
  // A node isn't waited for once its backlog has stalled this long while the endpoint works here.
  static constexpr Duration standstill_timeout = 1min;

  // The sender's queued requests wait from now on, until run() has asked the other nodes.
  BacklogOrder(Options options, std::shared_ptr<Sender> sender);
  const std::string& id() const { return options_.id; }

  // run() may be called again after it returns. Other nodes get answers while the object lives.
  static Task<> run(std::shared_ptr<BacklogOrder> self, StopToken stop);

 private:
  // The period in which work may have moved between nodes.
  struct Change {
    int64_t from_ms = 0;
    int64_t until_ms = 0;
  };
  struct PeerBacklog {
    std::optional<std::string> tenant;
    std::string node;

    auto operator<=>(const PeerBacklog&) const = default;
  };
  struct Progress {
    Backlog backlog;
    SteadyTime unchanged_since;
  };

  void note_change();
  // `moving` has the times of this node's backlogs that don't wait.
  Task<> ask_peers(TenantTimes moving);
  std::vector<std::string> tenants_to_probe() const;
  Task<bool> is_refused(std::string tenant, StopToken stop) const;
  Task<> excuse_peers_in_outage(StopToken stop);
  bool is_awaited(const Progress& progress) const;
  // Returns per tenant the newest time that may be sent, or nothing if changes no longer matter.
  std::optional<TenantTimes> find_horizon(const Backlogs& own);

  const Options options_;
  const std::shared_ptr<Sender> sender_;
  Event changed_;
  std::atomic<bool> must_ask_ = true;
  Mutex mutex_;
  std::deque<Change> changes_ GUARDED_BY(mutex_);
  // Only run() uses the following members.
  std::map<PeerBacklog, Progress> peers_;
  bool has_warned_ = false;
  std::vector<std::string> to_probe_;
  SteadyTime next_probe_ = SteadyTime::min();
  // Whether the endpoint has accepted a probe in the current round, and in the previous round.
  bool is_any_taken_ = false;
  bool was_any_taken_ = false;
  Cluster::Subscription replying_;
  Cluster::Subscription following_;
};

}  // namespace alloy::outgoing
