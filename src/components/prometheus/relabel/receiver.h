// The receiver of prometheus.relabel: relabels a batch and passes it on.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "base/mutex.h"
#include "components/prometheus/shared/live_metrics.h"
#include "components/prometheus/shared/mapped_batch.h"
#include "signals/relabel_cache.h"

namespace alloy::prometheus::relabel {

class Receiver final : public MappingRelay {
 public:
  Receiver(const Options& component, SeriesStore& store);

  void configure(RelabelRulesPointer rules, std::vector<MetricsReceiverPointer> forward_to);
  // The effects of each rule on series so far, and the number of remembered series.
  struct Cardinality {
    std::vector<RelabelRule> rules;
    std::vector<RelabelCache::RuleCounts> counts;  // One entry per rule.
    size_t series = 0;
  };
  Cardinality cardinality();

 private:
  void map(const MetricBatch& batch, MappedBatch& out) override REQUIRES(mutex_);
  bool passes_on(const MetricBatch& mapped) const override { return !mapped.empty(); }
  void note_cache_size() override REQUIRES(mutex_);

  const LiveMetrics live_;
  Counter& processed_;
  Counter& written_;
  Counter& hits_;
  Counter& misses_;
  Counter& deletes_;
  Gauge& size_;

  RelabelRulesPointer rules_ GUARDED_BY(mutex_);
  RelabelCache::Counts counted_ GUARDED_BY(mutex_);  // The counts already added to the metrics.
};

}  // namespace alloy::prometheus::relabel
