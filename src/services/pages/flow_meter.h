// Measures how much data flows through each component: rates over the last two minutes, and a
// history of the last ten. The numbers come from the components' counters, which are read every 20
// seconds while no page is open.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "services/pages/flow_counts.h"

namespace alloy::pages {

inline constexpr size_t history_steps = 30;
inline constexpr Duration history_step = 20s;

// The history of the last ten minutes, oldest first: the rate per second in each step.
using History = std::array<float, history_steps>;

// A flow with its rates per second.
struct FlowRate {
  Signal signal = Signal::metrics;
  Part part = Part::in;
  std::string reason;
  double rate = 0;   // The two-minute average, or for the part `waiting`, the current amount.
  double total = 0;  // The count since the component started.
  History history{};
};

using RatesByComponent = std::map<std::string, std::vector<FlowRate>, std::less<>>;

class FlowMeter {
 public:
  // `collect` passes on the metrics of all components.
  FlowMeter(Clock& clock, std::function<void(MetricSink&)> collect);

  // Reads the counters to update the history. Thread-safe, like measure().
  void count();
  // Reads the counters and returns each component's rates.
  RatesByComponent measure();

 private:
  struct Meter {
    Flow flow;
    History counted{};  // A ring buffer, indexed by step number.
  };

  void take(FlowsByComponent flows) REQUIRES(mutex_);
  void go_to(int64_t step) REQUIRES(mutex_);
  void book(Meter& meter, double added, Duration now) const REQUIRES(mutex_);
  FlowRate rate_of(const Meter& meter) const REQUIRES(mutex_);

  Clock& clock_;
  const std::function<void(MetricSink&)> collect_;
  const SteadyTime started_;
  Mutex mutex_;
  int64_t step_ GUARDED_BY(mutex_) = 0;      // The current step, counted from `started_`.
  Duration last_read_ GUARDED_BY(mutex_){};  // The time of the last read, relative to `started_`.
  std::map<std::string, std::vector<Meter>, std::less<>> meters_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pages
