#include "signals/profiles_receiver.h"

#include <chrono>

namespace alloy {

ProfilesFanout::ProfilesFanout(MetricRegistry& metrics)
    : forwarded_(metrics.counter("pyroscope_forwarded_entries_total",
                                 "Total number of samples sent to downstream components.",
                                 flow::out(flow::profiles))),
      latency_(metrics.histogram("pyroscope_fanout_latency",
                                 "Write latency for sending to pyroscope profiles",
                                 default_buckets())) {}

Result<> ProfilesFanout::receive(const ProfileBatch& batch) {
  const auto start = std::chrono::steady_clock::now();
  auto result = pass(batch);
  if (result) forwarded_.add(static_cast<double>(batch.profiles.size()));
  latency_.observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
  return result;
}

}  // namespace alloy
