// A node's part in sharing the work by load: it measures and reports, receives plans, and runs the
// coordinator while its name is the first. All functions may be called from any thread.
#pragma once

#include <list>
#include <optional>

#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "cluster/coordinator.h"
#include "cluster/gossip/rejections.h"
#include "services/cluster/cluster_load.h"
#include "services/cluster/cluster_load_state.h"
#include "services/cluster/http_cluster_calls.h"

namespace alloy {

class LoadSharing final : public ClusterLoad {
 public:
  struct Options {
    std::string name;
    cluster::NodeProfile profile;
    std::string zone_label;
    uint64_t seed = 0;
    const Cluster& cluster;
    ClusterCalls& inbound;
    HttpClusterCalls::Options outbound;
    AnyExecutor strand;  // The strand that run() runs on.
    Clock& clock;
    Logger logger;
    std::shared_ptr<cluster::Rejections> rejections;
    std::function<void()> schedule_changed;  // This callback must only queue work.
  };
  explicit LoadSharing(Options options);

  Task<> run(StopToken stop);
  // Returns when this node can take part without disagreeing with the others, or has waited enough.
  Task<Wake> wait_for_plan(StopToken stop);

  void set_peers(const std::vector<cluster::Peer>& peers,
                 const std::vector<std::string>& participants);
  cluster::PlanSchedule schedule() const;

  Cluster::Subscription add_measure(Measure measure) override;
  ClusterLoadState state() const override;

 private:
  Result<> take(std::string_view body);
  Duration tick(TaskGroup& sending);
  void report(TaskGroup& sending);
  cluster::LoadReport measure();
  Task<> send_letter(cluster::Coordinator::Letter letter);
  Task<> send_report(std::string to, std::string body);
  Task<bool> deliver(std::string to, std::string body);
  void choose_coordinator() REQUIRES(mutex_);
  void note_plan() REQUIRES(mutex_);
  void note_participants(const std::vector<std::string>& participants) REQUIRES(mutex_);
  void note(ClusterLoadState::Change change) REQUIRES(mutex_);

  const Options options_;
  // Outgoing calls have their own connections, so that stopping can abort them.
  HttpClusterCalls outbound_;
  Event wake_;
  Event planned_;
  cluster::PlanSchedule announced_;  // Last reported to `schedule_changed`; used on the strand.

  Mutex measures_mutex_;  // Also held while the measure callbacks run.
  std::list<Measure> measures_ GUARDED_BY(measures_mutex_);

  mutable Mutex mutex_;
  std::map<std::string, cluster::Address, std::less<>> peers_ GUARDED_BY(mutex_);
  std::vector<std::string> participants_ GUARDED_BY(mutex_);
  // The peers that have answered that they don't know these messages.
  std::set<std::string, std::less<>> ring_nodes_ GUARDED_BY(mutex_);
  cluster::PlanSchedule schedule_ GUARDED_BY(mutex_);
  std::optional<cluster::Coordinator> coordinator_ GUARDED_BY(mutex_);
  ClusterLoadState state_ GUARDED_BY(mutex_);
  SteadyTime report_due_ GUARDED_BY(mutex_) = {};
  // The time since which load reports have been waiting for the first measurements.
  std::optional<SteadyTime> unsettled_since_ GUARDED_BY(mutex_);

  Cluster::Subscription serving_;  // Declared last, to be destroyed before what it calls.
};

}  // namespace alloy
