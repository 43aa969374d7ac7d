// The receiver of prometheus.relabel: relabels a batch and passes it on.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "base/mutex.h"
#include "components/prometheus/shared/live_metrics.h"
#include "components/prometheus/shared/mapped_batch.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "signals/relabel_cache.h"

namespace alloy::prometheus::relabel {

class Receiver final : public outgoing::SamplesRelay {
 public:
  // The metrics and their counters belong to the component; close() comes before they go.
  Receiver(const Options& component, SeriesStore& store);

  void configure(RelabelRulesPointer rules, std::vector<MetricsReceiverPointer> forward_to);
  // Forgets the cached results that haven't been used since the call before the last.
  void forget_unused();
  // The effects of each rule on series so far, and the number of remembered series.
  struct Cardinality {
    std::vector<RelabelRule> rules;
    std::vector<RelabelCache::RuleCounts> counts;  // One entry per rule.
    size_t series = 0;
  };
  Cardinality cardinality();

 private:
  Result<> take(const MetricBatch& batch) override;
  void relabel(const MetricBatch& batch, MappedBatch& out) REQUIRES(mutex_);

  const LiveMetrics live_;
  Counter& processed_;
  Counter& written_;
  Counter& hits_;
  Counter& misses_;
  Counter& deletes_;
  Gauge& size_;

  Mutex mutex_;
  RelabelCache cache_ GUARDED_BY(mutex_);
  RelabelRulesPointer rules_ GUARDED_BY(mutex_);
  size_t in_flight_ GUARDED_BY(mutex_) = 0;  // Batches in progress, which pin cached series.
  RelabelCache::Counts counted_ GUARDED_BY(mutex_);  // The counts already added to the metrics.
  // Reusable buffers. Each thread that is in receive() takes one.
  std::vector<std::unique_ptr<MappedBatch>> free_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::relabel
