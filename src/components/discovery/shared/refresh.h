// A discoverer that asks at an interval: at once, and then each time the interval has passed. An
// attempt that fails is counted and logged, and leaves the targets as they were.
#pragma once

#include "base/memory/headroom.h"
#include "components/discovery/shared/discovery.h"

namespace alloy::discovery {

class RefreshDiscoverer : public Discoverer {
 public:
  // `mechanism` is the name in metrics, such as "http". `context` must outlive this object.
  RefreshDiscoverer(std::string mechanism, Duration interval, const DiscoveryContext& context);

  Task<> run(TargetSink& sink, StopToken stop) override;

 protected:
  // Calls refresh(), and fails if its targets exceed the TargetAllowance.
  Task<Result<std::vector<TargetGroup>>> refresh_within_allowance(StopToken stop);

  const DiscoveryContext& context() const { return context_; }
  Duration interval() const { return interval_; }

 private:
  // Fetches all target groups that exist now.
  virtual Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) = 0;
  Task<> look(TargetSink& sink, StopToken stop);

  std::string mechanism_;
  Duration interval_;
  const DiscoveryContext& context_;
  Counter& failures_;
  Summary& durations_;
  Histogram& duration_histogram_;
  Headroom headroom_{Headroom::Use::in_turn};
};

// Refuses a refresh interval that can't be kept. It is meant for validate().
Result<> validate_refresh_interval(Duration interval);

// Wraps the targets in a single group, for discoveries that have only one source.
std::vector<TargetGroup> single_group(std::string source, std::vector<Target> targets);

}  // namespace alloy::discovery
