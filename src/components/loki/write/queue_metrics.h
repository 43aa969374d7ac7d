// The metrics of loki.write's queues on disk: how much data waits in them. With the block `wal`,
// they also have Grafana Alloy's names for its write-ahead log, as far as these have a meaning
// here.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/current.h"
#include "base/metrics.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::loki::write {

class QueueMetrics {
 public:
  explicit QueueMetrics(MetricRegistry& registry);

  struct Endpoint {
    std::string id;   // The endpoint's name in metrics.
    std::string key;  // The name of its queue reader.
  };
  struct Subject {
    std::shared_ptr<outgoing::QueueStore> store;
    std::vector<Endpoint> endpoints;
    bool shows_wal = false;
  };
  // Sets the queue to observe.
  void set(Subject subject) { subject_->set(std::make_shared<const Subject>(std::move(subject))); }

 private:
  const std::shared_ptr<Current<Subject>> subject_ = std::make_shared<Current<Subject>>();
};

}  // namespace alloy::loki::write
