#include "components/pyroscope/write/endpoint_metrics.h"

#include <fmt/format.h>

namespace alloy::pyroscope::write {

void EndpointMetrics::add(CounterSlot& slot, std::string_view name, std::string_view help,
                          uint64_t value, FlowMeaning flow) {
  Counter* counter = slot;
  if (counter == nullptr) {
    counter = &registry_.counter(fmt::format("pyroscope_write_{}_total", name), help, flow,
                                 {{"endpoint", url_}});
    slot = counter;
  }
  counter->add(static_cast<double>(value));
}

void EndpointMetrics::add_sent(uint64_t profiles, uint64_t bytes) {
  add(sent_bytes_, "sent_bytes", "Total number of compressed bytes sent to Pyroscope.", bytes);
  add(sent_profiles_, "sent_profiles", "Total number of profiles sent to Pyroscope.", profiles,
      flow::out(flow::profiles));
}

void EndpointMetrics::add_dropped(uint64_t profiles, uint64_t bytes) {
  add(dropped_bytes_, "dropped_bytes", "Total number of compressed bytes dropped by Pyroscope.",
      bytes);
  add(dropped_profiles_, "dropped_profiles", "Total number of profiles dropped by Pyroscope.",
      profiles, flow::lost(flow::profiles));
}

void EndpointMetrics::add_retry() {
  add(retries_, "retries", "Total number of retries to Pyroscope.", 1);
}

void EndpointMetrics::observe(Kind kind, double seconds) {
  HistogramSlot& slot = latencies_[static_cast<size_t>(kind)];
  Histogram* latency = slot;
  if (latency == nullptr) {
    const char* type = kind == Kind::ingest ? "ingest_downstream" : "push_downstream";
    latency = &registry_.histogram("pyroscope_write_latency",
                                   "Write latency for sending profiles to pyroscope",
                                   default_buckets(), {{"endpoint", url_}, {"type", type}});
    slot = latency;
  }
  latency->observe(seconds);
}

}  // namespace alloy::pyroscope::write
