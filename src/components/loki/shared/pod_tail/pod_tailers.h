// The tailers of a component: one for each container that is wanted.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/loki/shared/container_room.h"
#include "components/loki/shared/pod_tail/pod_tailer.h"
#include "components/shared/cursors/saved_positions.h"

namespace alloy::loki {

// A container as debug_info() shows it.
struct PodTargetInfo {
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> discovery_labels;
  std::string last_error;
  std::string update_time;

  static constexpr auto schema() {
    using T = PodTargetInfo;
    return fields(optional<&T::labels>("labels", "Labels of the entries."),
                  optional<&T::discovery_labels>("discovery_labels", "Labels of the target."),
                  optional<&T::last_error>("last_error", "Why the log could not be read."),
                  optional<&T::update_time>("update_time", "Time of the last entry or error."));
  }
};

std::map<std::string, std::string> as_map(const LabelSet& labels);

// The containers to read.
struct WantedPods {
  std::vector<PodTarget> own;
  // The position paths of containers that other nodes read now. They are kept in case these
  // containers come back to this node.
  std::set<std::string> elsewhere;
  outgoing::PendingTargets pending = nullptr;
  bool has_peers = false;  // Other nodes may have read these containers.
};

class PodTailers {
 public:
  PodTailers(const Options& options, std::shared_ptr<Forwarder> forwarder, std::string metric);
  ~PodTailers();

  // Call these on the component's strand. set_positions() must be called before run().
  void set_positions(std::shared_ptr<PositionsFile> positions);
  // The change takes effect at once, also for running tailers.
  void update(std::shared_ptr<kubernetes::ApiClient> client, bool tail_from_end);
  void update(WantedPods wanted);

  // Describes the positions for PositionsOwner::inherit().
  std::vector<PositionsOwner::File> files() const;

  // The health of the component, which the tailers report to.
  kubernetes::ApiHealth& health() { return health_; }

  // Runs on the component's strand until it is asked to stop.
  Task<> run(StopToken stop);

  // Returns the state of all wanted containers, including those whose log has been read completely.
  // Thread-safe.
  std::vector<PodTargetInfo> infos() const;
  // Appends what each container costs, under the key that the cluster shares it by. Thread-safe.
  void add_costs(const ClusterView& view, uint64_t (*key_of)(const Target&),
                 std::vector<cluster::TargetCost>& costs) const;

 private:
  struct Running;
  using Key = PositionKey;

  Task<> reconcile(StopToken stop);
  Task<> end_unwanted(std::map<Key, const PodTarget*> wanted, std::set<std::string> paths,
                      bool restarts_all);
  void start(const PodTarget& target, SteadyTime wanted_since, StopToken stop);
  void forget_gone(const std::map<Key, const PodTarget*>& wanted,
                   const std::set<std::string>& elsewhere);
  std::optional<int64_t> take_unread_since(const PodTarget& target, SteadyTime wanted_since);
  // These three may be called from any thread.
  bool has_namesake(const PodTarget& target) const;
  Task<std::optional<StoredPosition>> take_over(PodTarget target, int64_t since_ns, StopToken stop);
  std::vector<StopSource> find_former_readers(const PodTarget& target, int64_t since_ns) const;
  void note_route();
  void forget(const Key& key);
  // Only the strand removes tailers, so it may use the result without the lock.
  std::map<Key, Running*> all_running() const;
  Task<> look_again(StopToken stop);
  Task<> follow(Running* running, StopToken stop);
  Task<> finish_ended(std::vector<PodTarget> former, StopToken stop);
  Task<bool> try_to_finish(PodTarget target, StopToken stop);
  bool is_running(const Key& key) const;
  bool is_read(const std::string& path) const;
  Task<> learn_version(PodTailSettings settings, StopToken stop);

  Executor& executor_;
  const AnyExecutor strand_;
  kubernetes::ApiHealth health_;
  PodTailEnvironment environment_;
  ContainerRoom room_;
  PodTailSettings settings_;
  std::shared_ptr<kubernetes::ApiClient> running_client_;  // The client of the running tailers.
  StopSource asking_;                                      // Cancels the version request.
  WantedPods wanted_;
  bool has_known_any_ = false;      // Discovery has found containers since the start.
  std::map<Key, SteadyTime> gone_;  // Since when each position has had no target.
  TaskGroup tasks_;                 // Each tailer runs on its own strand.
  Event changed_;
  Event ended_;

  const std::string positions_path_;
  std::optional<int64_t> stopped_ns_;  // Pods created after this time are new since the last stop.
  std::optional<SteadyTime> first_target_at_;
  std::set<std::string> first_paths_;

  mutable Mutex mutex_;
  std::map<Key, std::unique_ptr<Running>> running_ GUARDED_BY(mutex_);
};

// Tells whether a server with this version ("v1.28.3") only continues with a rotated log after a
// new request.
bool misses_rotation(std::string_view git_version);

}  // namespace alloy::loki
