// The metrics of the component's queues on disk. They have Grafana Alloy's names for its
// write-ahead log, as far as these have a meaning here.
#pragma once

#include <memory>

#include "base/metrics.h"
#include "components/prometheus/remote_write/writer_input.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::prometheus::remote_write {

// The store is there once the component has been configured.
class QueueMetrics {
 public:
  QueueMetrics(MetricRegistry& registry, std::shared_ptr<WriterInput> writer_input);

  void set_store(std::shared_ptr<outgoing::QueueStore> store, double open_seconds);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace alloy::prometheus::remote_write
