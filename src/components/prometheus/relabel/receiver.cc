// Relabelling of batches.
#include "components/prometheus/relabel/receiver.h"

namespace alloy::prometheus::relabel {

Receiver::Receiver(const Options& component, SeriesStore& store)
    : MappingRelay(component, store),
      live_(component, store),
      processed_(component.metrics.counter("alloy_prometheus_relabel_metrics_processed",
                                           "Total number of metrics processed",
                                           flow::examined(flow::metrics))),
      written_(component.metrics.counter("alloy_prometheus_relabel_metrics_written",
                                         "Total number of metrics written",
                                         flow::kept(flow::metrics))),
      hits_(component.metrics.counter("alloy_prometheus_relabel_cache_hits",
                                      "Total number of cache hits")),
      misses_(component.metrics.counter("alloy_prometheus_relabel_cache_misses",
                                        "Total number of cache misses")),
      deletes_(component.metrics.counter("alloy_prometheus_relabel_cache_deletes",
                                         "Total number of cache deletes")),
      size_(component.metrics.gauge("alloy_prometheus_relabel_cache_size",
                                    "Total size of relabel cache")) {
  component.metrics.counter("alloy_prometheus_relabel_cache_ttl_evictions",
                            "Total number of cache entries evicted because their TTL expired");
  const MutexLock lock(mutex_);
  cache_.count_rules();
}

void Receiver::configure(RelabelRulesPointer rules,
                         std::vector<MetricsReceiverPointer> forward_to) {
  set_next(std::move(forward_to));
  const MutexLock lock(mutex_);
  rules_ = rules;
  cache_.reset(std::move(rules));
  size_.set(0);
}

void Receiver::note_cache_size() { size_.set(static_cast<double>(cache_.size())); }

Receiver::Cardinality Receiver::cardinality() {
  const MutexLock lock(mutex_);
  Cardinality result{.counts = cache_.rule_counts(), .series = cache_.size()};
  if (rules_) result.rules = rules_->rules();
  return result;
}

void Receiver::map(const MetricBatch& batch, MappedBatch& out) {
  if (live_.is_watched()) {
    std::vector<LiveMetrics::Change> changes;
    for (const Sample& sample : batch.samples) {
      changes.emplace_back(sample.series, cache_.find(*sample.series));
    }
    live_.show_changes(changes);
  }
  const RelabelCache::Counts counts = out.assign(batch, cache_);
  const MetricBatch relabeled = out.batch();
  // Refused samples aren't left out by a rule, and a batch that comes again only counts then.
  if (!batch.delivery || cache_.counts().refusals == counted_.refusals) {
    processed_.add(
        static_cast<double>(batch.samples.size() + batch.histograms.size() - out.refused()));
    written_.add(static_cast<double>(relabeled.samples.size() + relabeled.histograms.size()));
  }
  hits_.add(static_cast<double>(counts.hits - counted_.hits));
  misses_.add(static_cast<double>(counts.misses - counted_.misses));
  deletes_.add(static_cast<double>(cache_.counts().deletes - counted_.deletes));
  counted_ = cache_.counts();
}

}  // namespace alloy::prometheus::relabel
