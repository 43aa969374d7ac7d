// Tells where samples go from a component on. Points that wait in a processor in front of it belong
// to these destinations, and must not reach one that takes their place.
#pragma once

#include <utility>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/shared/outgoing/storage/destination.h"
#include "signals/metrics_receiver.h"

namespace alloy::outgoing {

class StoredData;

// Writers implement this interface, and so do receivers that forward samples.
class LeadsSamplesToDestinations {
 public:
  virtual ~LeadsSamplesToDestinations() = default;
  // The result may be empty. The function is thread-safe.
  virtual OutputIdentity sample_destinations() const = 0;
};

// Tells how many of the former destinations have given way to another tenant, account or pipeline.
// One that has moved, or has new credentials, doesn't count. `stored` may be null.
enum class Replaced : unsigned char { none, some, all };
Replaced find_replaced(const OutputIdentity& former, const OutputIdentity& present,
                       const StoredData* stored);

// The class is thread-safe.
class SampleRoute {
 public:
  explicit SampleRoute(const alloy::Options& component);

  // Call this before the receivers get their first sample.
  void set(std::vector<MetricsReceiverPointer> receivers);
  OutputIdentity destinations() const;

 private:
  StoredData* const stored_;  // Null if there is no StoredData service.
  mutable Mutex mutex_;
  std::vector<MetricsReceiverPointer> receivers_ GUARDED_BY(mutex_);
};

// The base of the receivers of components that forward samples.
class SamplesRelay : public MetricsRelay, public CountTolerance, public LeadsSamplesToDestinations {
 public:
  explicit SamplesRelay(const alloy::Options& component)
      : MetricsRelay(component.global_id() + ".receiver", component.metrics), route_(component) {}

  bool takes_inexact_counts() final { return fanout().takes_inexact_counts(); }
  OutputIdentity sample_destinations() const final { return route_.destinations(); }

 protected:
  void set_next(std::vector<MetricsReceiverPointer> receivers) {
    route_.set(receivers);
    fanout().set_receivers(std::move(receivers));
  }
  Result<> pass_on(const MetricBatch& batch) { return fanout().receive(batch); }

 private:
  using MetricsRelay::fanout;

  SampleRoute route_;
};

}  // namespace alloy::outgoing
