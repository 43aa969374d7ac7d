// Tells the other nodes of a cluster which metrics this one sends from its share of the targets. A
// node that aggregates them ends their series when a target moves there.
// Find it with options().services.find<SentMetrics>(); it is null without clustering.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/mutex.h"
#include "services/cluster/cluster_calls.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::remote_write {

// All functions may be called from any thread.
class SentMetrics {
 public:
  // Its message is a selector, or is empty for any. It is taken if such a metric has been sent.
  static constexpr const char* call = "metrics/sent";

  // The store and the calls outlive it. `may_tell` says whether the other nodes may know the names.
  SentMetrics(const SeriesStore& store, ClusterCalls& calls, std::function<bool()> may_tell);

  void note(std::span<const Sample> samples);

 private:
  Result<> confirm(std::string_view match) const;

  const SeriesStore& store_;
  const std::function<bool()> may_tell_;
  mutable Mutex mutex_;
  // The key is a job, and the value has the names of its metrics.
  std::map<std::string, std::set<std::string, std::less<>>, std::less<>> jobs_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  const Cluster::Subscription answering_;
};

}  // namespace alloy::prometheus::remote_write
