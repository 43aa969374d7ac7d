// The metrics of loki.write's queues on disk: how much data waits in them. With the block `wal`,
// they also have Grafana Alloy's names for its write-ahead log, as far as these have a meaning
// here.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::loki::write {

class QueueMetrics {
 public:
  explicit QueueMetrics(MetricRegistry& registry);
  ~QueueMetrics();
  QueueMetrics(const QueueMetrics&) = delete;
  QueueMetrics& operator=(const QueueMetrics&) = delete;

  struct Endpoint {
    std::string id;   // In metrics.
    std::string key;  // The name of its reader.
  };
  struct Subject {
    std::shared_ptr<outgoing::QueueStore> store;
    std::vector<Endpoint> endpoints;
    bool shows_wal = false;
  };
  // Sets the queue to observe.
  void set(Subject subject);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace alloy::loki::write
