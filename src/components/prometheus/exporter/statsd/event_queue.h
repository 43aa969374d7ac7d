// Collects events between the listeners and the metrics, and passes them on in batches.
#pragma once

#include <atomic>
#include <deque>

#include "base/mutex.h"
#include "base/task.h"
#include "components/prometheus/exporter/statsd/metric_store.h"

namespace alloy::prometheus::exporter_statsd {

struct EventQueueOptions {
  size_t batches_max = 10'000;
  size_t flush_threshold = 1000;
  Duration flush_interval = 200ms;
};

class EventQueue {
 public:
  EventQueue(EventQueueOptions options, MetricStore& store, SelfCounters& counters)
      : options_(options), store_(store), counters_(counters) {}

  // Waits as long as the queue is full. From any strand.
  Task<> add(Events events, StopToken stop);
  // Passes events on until it is asked to stop, and then passes on the rest.
  Task<> run(StopToken stop);
  // Another queue gets the events from now on, so nobody waits for room in this one.
  void set_replaced() { is_replaced_ = true; }

 private:
  void flush();
  void hand_over();
  bool is_full();

  const EventQueueOptions options_;
  MetricStore& store_;
  SelfCounters& counters_;
  alloy::Event changed_;
  std::atomic<bool> is_replaced_ = false;
  Mutex mutex_;
  Events pending_ GUARDED_BY(mutex_);
  size_t pending_count_ GUARDED_BY(mutex_) = 0;
  std::deque<Events> batches_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::exporter_statsd
