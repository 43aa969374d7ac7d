// Fan-out of batches.
#include "signals/metrics_receiver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "signals/ask_once.h"

namespace alloy {
namespace {

// Grafana Alloy reports the size of each receiver's table of series ids. We have no such tables, so
// these metrics are 0.
void collect_mappings(MetricFamilies& out) {
  using enum MetricType;
  const auto add = [&out](const char* name, const char* help, MetricType type) {
    out[name] = {.name = name, .help = help, .type = type, .samples = {{name, {}, 0}}};
  };
  add("alloy_fanout_mapping_store_mappings_total",
      "Series that have numbers of their own at several receivers.", gauge);
  add("alloy_fanout_mapping_store_refs_cleaned_total", "Such numbers that were given up.", counter);
  add("alloy_fanout_mapping_store_tracked_refs_total", "Such numbers in use.", gauge);
  add("alloy_fanout_mapping_store_unique_refs_created_total", "Such numbers made so far.", counter);
}

}  // namespace

MetricsFanout::MetricsFanout(MetricRegistry& metrics)
    : forwarded_(metrics.counter("prometheus_forwarded_samples_total",
                                 "Total number of samples sent to downstream components.",
                                 flow::out(flow::metrics))),
      latency_(metrics.histogram("prometheus_fanout_latency",
                                 "Write latency for sending to direct and indirect components",
                                 {.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60})) {
  metrics.collector(collect_mappings);
}

void MetricsFanout::set_receivers(std::vector<MetricsReceiverPointer> receivers) {
  Fanout::set_receivers(receivers);
  const MutexLock lock(asked_mutex_);
  asked_.swap(receivers);
}

bool MetricsFanout::takes_inexact_counts() const {
  const MutexLock lock(asked_mutex_);
  return std::ranges::all_of(asked_, [](const MetricsReceiverPointer& receiver) {
    auto* tolerance = dynamic_cast<CountTolerance*>(receiver.get());
    if (tolerance == nullptr) return receiver == nullptr;
    return ask_once(receiver, [&] { return tolerance->takes_inexact_counts(); });
  });
}

Result<> MetricsFanout::receive(const MetricBatch& batch) {
  if (!has_receivers()) return pass(batch);  // Live debugging still sees the batch.
  const auto start = std::chrono::steady_clock::now();
  auto result = pass(batch);
  if (result || !batch.delivery)  // A refused batch with a delivery is counted on its retry.
    forwarded_.add(static_cast<double>(batch.samples.size() + batch.histograms.size()));
  latency_.observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
  return result;
}

}  // namespace alloy
