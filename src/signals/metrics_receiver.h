// Passes metrics from one component to the next.
#pragma once

#include <vector>

#include "base/metrics.h"
#include "base/mutex.h"
#include "signals/metrics/metric_batch.h"
#include "signals/receiver.h"

namespace alloy {

using MetricsReceiver = Receiver<MetricBatch>;
using MetricsReceiverPointer = ReceiverPointer<MetricBatch>;

template <>
struct CapsuleTraits<MetricsReceiver> {
  static constexpr std::string_view name = "storage.Appendable";
  static constexpr std::string_view implementation_name = "prometheus.Interceptor";
};

// Prometheus refuses a native histogram whose count isn't the sum of its buckets. Receivers that
// may not need that implement this too; all others are taken to need it.
class CountTolerance {
 public:
  virtual bool takes_inexact_counts() = 0;

 protected:
  ~CountTolerance() = default;
};

// A fan-out that counts the samples it forwards. Like Grafana Alloy, it also forwards empty
// batches, so that prometheus.echo shows every request.
class MetricsFanout : public Fanout<MetricBatch> {
 public:
  // Registers prometheus_fanout_latency and prometheus_forwarded_samples_total.
  explicit MetricsFanout(MetricRegistry& metrics);

  void set_receivers(std::vector<MetricsReceiverPointer> receivers);
  Result<> receive(const MetricBatch& batch);
  // Tells whether all receivers accept histograms with inexact counts (CountTolerance).
  bool takes_inexact_counts() const;

 private:
  Counter& forwarded_;
  Histogram& latency_;
  mutable Mutex asked_mutex_;
  std::vector<MetricsReceiverPointer> asked_ GUARDED_BY(asked_mutex_);
};

using MetricsRelay = Relay<MetricBatch, MetricsFanout>;

}  // namespace alloy
