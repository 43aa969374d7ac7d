// The metrics of the component's queues on disk. They have Grafana Alloy's names for its
// write-ahead log, as far as these have a meaning here.
#pragma once

#include <memory>

#include "base/metrics.h"
#include "components/prometheus/remote_write/writer_input.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::prometheus::remote_write {

// Registers the queue metrics. Call it once, after the store has been opened.
void add_queue_metrics(MetricRegistry& registry, const std::shared_ptr<outgoing::QueueStore>& store,
                       const std::shared_ptr<WriterInput>& input, Duration time_to_open);

}  // namespace alloy::prometheus::remote_write
