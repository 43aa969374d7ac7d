// Turns changes of objects into the log records with which the Collector describes entities.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "components/otelcol/receiver/k8s_cluster/cluster_state.h"

namespace alloy::otelcol::k8s_cluster {

// Changes of one object that wait are merged, so there are never many more than there are objects.
class EntityEvents {
 public:
  // `interval` is how often all states are repeated. Each event reports it to its consumers.
  EntityEvents(const ClusterState& cluster, Duration interval)
      : cluster_(cluster), interval_(interval) {}

  // `before` is null for a new object, and `after` for a deleted one.
  void note(const Kind& kind, ObservedPointer before, ObservedPointer after);
  void repeat_all();

  bool empty() const { return waiting_.empty(); }
  // Returns the events of some of the changes that wait.
  otlp::Part take(size_t objects_max, WallTime now);

 private:
  struct Change {
    ObservedPointer before;
    ObservedPointer after;
  };
  using Key = std::pair<const Kind*, std::string>;

  const ClusterState& cluster_;
  const Duration interval_;
  std::map<Key, Change> waiting_;
  Key last_taken_;  // The next call resumes after this key, so busy objects delay no others.
};

}  // namespace alloy::otelcol::k8s_cluster
