// Follows the events of one namespace, or of all, and hands them on.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/source/kubernetes_events/cluster_event.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/positions.h"
#include "signals/series.h"

namespace alloy::loki::source_kubernetes_events {

// Settings for the format of entries; the same for all namespaces.
struct Spelling {
  std::string job;
  std::string instance;
  LineFormat format = LineFormat::logfmt;
};

// State that followers share. It outlives them.
struct FollowerEnvironment {
  SeriesStore& store;
  std::shared_ptr<Forwarder> forwarder;
  std::shared_ptr<PositionsFile> positions;
  Clock& clock;
  Logger logger;
  MetricRegistry& metrics;
  kubernetes::ApiHealth& health;
};

class Follower {
 public:
  Follower(FollowerEnvironment environment, std::shared_ptr<kubernetes::ApiClient> client,
           std::string name_space, Spelling spelling);

  // Runs on a strand until it is asked to stop.
  Task<> run(StopToken stop);

  // The latest time of an event that was passed on. It can be in the future, unlike the position.
  int64_t newest_us() const { return newest_us_; }

  static PositionKey position_key(std::string_view name_space);

 private:
  struct Batch;

  void take(kubernetes::ObjectChanges changes);
  std::vector<std::shared_ptr<const ClusterEvent>> unseen(kubernetes::ObjectChanges changes);
  std::shared_ptr<Batch> make_batch(kubernetes::ObjectChanges changes);
  void add(const ClusterEvent& event, Batch& batch);
  Task<> hand_on(StopToken stop);

  const FollowerEnvironment environment_;
  const std::shared_ptr<kubernetes::ApiClient> client_;
  const std::string name_space_;
  const Spelling spelling_;
  const PositionKey key_;
  const std::shared_ptr<net::Throttle> throttle_ = std::make_shared<net::Throttle>();
  int64_t begin_us_ = 0;  // Events up to this time were passed on by the previous run.
  // The hashes of the delivered events at exactly `begin_us_`. If unset, all count as delivered.
  const std::optional<std::string> begin_events_;
  int64_t last_us_ = 0;  // The time of the latest durably stored event.
  std::string last_events_;
  std::atomic<int64_t> newest_us_ = 0;
  bool has_listed_ = false;
  std::map<std::string, std::string> known_;  // The version of each existing event.

  Mutex mutex_;
  std::vector<kubernetes::ObjectChanges> news_ GUARDED_BY(mutex_);
  size_t waiting_ GUARDED_BY(mutex_) = 0;  // The number of changes in `news_`.
  Event has_news_;
};

}  // namespace alloy::loki::source_kubernetes_events
