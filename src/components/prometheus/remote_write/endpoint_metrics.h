// The metrics of an endpoint, with the names that dashboards and alerts use.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/metrics.h"
#include "base/mutex.h"
#include "components/prometheus/remote_write/arguments.h"
#include "components/prometheus/remote_write/outbox.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::prometheus::remote_write {

// Provides the values of an endpoint's metrics, even if its outboxes change. It holds nothing that
// has metrics itself, because its last reference may go while metrics are collected.
class EndpointView {
 public:
  void set(std::shared_ptr<Outbox> outbox, std::shared_ptr<outgoing::QueueStore> store,
           std::string key, QueueArguments queue);
  // Returns the number of items that are queued or being sent.
  queue::Counts pending() const;
  // Returns the total for all outboxes since the endpoint began.
  Outbox::Dropped dropped() const;
  double newest_timestamp_seconds() const;
  // The number of requests that may be under way.
  size_t shards() const { return shards_; }
  void set_shards(size_t shards) { shards_ = shards; }
  QueueArguments queue() const;

 private:
  std::atomic<size_t> shards_ = 1;
  mutable Mutex mutex_;
  std::shared_ptr<Outbox> outbox_ GUARDED_BY(mutex_);
  Outbox::Dropped before_ GUARDED_BY(mutex_);  // The drops of earlier outboxes.
  // The current outbox's drop count when the endpoint began to use it.
  Outbox::Dropped at_joining_ GUARDED_BY(mutex_);
  QueueArguments queue_ GUARDED_BY(mutex_);
  std::shared_ptr<outgoing::QueueStore> store_ GUARDED_BY(mutex_);
  std::string key_ GUARDED_BY(mutex_);
};

// Registers the metrics of an endpoint, and unregisters them when it is destroyed.
class EndpointMetrics {
 public:
  EndpointMetrics(MetricRegistry& registry, std::string name, std::string url);
  ~EndpointMetrics();
  EndpointMetrics(const EndpointMetrics&) = delete;
  EndpointMetrics& operator=(const EndpointMetrics&) = delete;

  void add_sent(const queue::Counts& counts, size_t bytes, int64_t time_max_ms);
  void add_failed(const queue::Counts& counts) { add(failed_, counts); }
  void add_retried(const queue::Counts& counts) { add(retried_, counts); }
  void add_dropped(std::string_view reason, const queue::Counts& counts);
  void observe_request(double seconds) { duration_->observe(seconds); }

  EndpointView& view() { return *view_; }

 private:
  // One counter each for samples, exemplars and histograms.
  using PerKind = std::array<Counter*, 3>;

  static void add(const PerKind& counters, const queue::Counts& counts);
  PerKind make_counters(std::string_view suffix, std::string_view what, FlowMeaning flow);
  void make_gauges();
  void collect_drops();
  // Returns the whole name of a metric, whose series is removed with this object.
  std::string own_name(std::string_view suffix);
  MetricLabels labels(std::string_view reason = {}) const;

  MetricRegistry& registry_;
  std::string name_;
  std::string url_;
  const std::shared_ptr<EndpointView> view_ = std::make_shared<EndpointView>();
  Mutex dropping_;  // Guards the following, which several requests may add to at once.
  std::vector<std::pair<std::string, MetricLabels>> registered_ GUARDED_BY(dropping_);
  PerKind sent_;
  PerKind failed_;
  PerKind retried_;
  Counter* bytes_;
  Histogram* duration_;
  Gauge* newest_sent_;
};

}  // namespace alloy::prometheus::remote_write
