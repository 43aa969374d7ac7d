// The metrics of a pyroscope.write endpoint.
#pragma once

#include <atomic>
#include <string>
#include <string_view>

#include "base/metrics.h"

namespace alloy::pyroscope::write {

// A metric's series only appears once it has something to count. The class is thread-safe.
class EndpointMetrics {
 public:
  EndpointMetrics(MetricRegistry& registry, std::string url)
      : registry_(registry), url_(std::move(url)) {}

  void add_sent(uint64_t profiles, uint64_t bytes);
  void add_dropped(uint64_t profiles, uint64_t bytes);
  void add_retry();
  enum class Kind : unsigned char { push, ingest };
  void observe(Kind kind, double seconds);

 private:
  // Caches a series, since looking it up takes longer than counting. It is null until first use.
  using CounterSlot = std::atomic<Counter*>;
  using HistogramSlot = std::atomic<Histogram*>;

  void add(CounterSlot& slot, std::string_view name, std::string_view help, uint64_t value,
           FlowMeaning flow = {});

  MetricRegistry& registry_;
  const std::string url_;
  CounterSlot sent_bytes_ = nullptr;
  CounterSlot sent_profiles_ = nullptr;
  CounterSlot dropped_bytes_ = nullptr;
  CounterSlot dropped_profiles_ = nullptr;
  CounterSlot retries_ = nullptr;
  HistogramSlot latencies_[2] = {nullptr, nullptr};  // One histogram for each kind of request.
};

}  // namespace alloy::pyroscope::write
