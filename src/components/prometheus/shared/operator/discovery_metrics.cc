#include "components/prometheus/shared/operator/discovery_metrics.h"

#include <chrono>

namespace alloy::prometheus::operators {
namespace {

constexpr std::string_view targets_name = "prometheus_sd_discovered_targets";
constexpr std::string_view updated_name = "prometheus_sd_last_update_timestamp_seconds";

}  // namespace

DiscoveryMetrics::DiscoveryMetrics(MetricRegistry& registry, std::string component_id)
    : registry_(registry),
      component_id_(std::move(component_id)),
      received_(registry.counter("prometheus_sd_received_updates_total",
                                 "Total number of update events received from the SD providers.",
                                 {{"name", component_id_}})),
      sent_(registry.counter("prometheus_sd_updates_total",
                             "Total number of update events sent to the SD consumers.",
                             {{"name", component_id_}})) {
  // The next two metrics stay 0: updates are never delayed, and invalid jobs are never created.
  registry.counter("prometheus_sd_updates_delayed_total",
                   "Total number of update events that couldn't be sent immediately.",
                   {{"name", component_id_}});
  registry.gauge("prometheus_sd_failed_configs",
                 "Current number of service discovery configurations that failed to load.",
                 {{"name", component_id_}});
}

MetricLabels DiscoveryMetrics::labels_of(const std::string& job) const {
  return {{"config", job}, {"name", component_id_}};
}

void DiscoveryMetrics::set_targets(const std::string& job, size_t count, WallTime now) {
  current_.insert(job);
  registry_.gauge(targets_name, "Current number of discovered targets.", labels_of(job))
      .set(static_cast<double>(count));
  registry_
      .gauge(updated_name, "Timestamp of the last update sent to the SD consumers.", labels_of(job))
      .set(std::chrono::duration<double>(now.time_since_epoch()).count());
}

void DiscoveryMetrics::end() {
  sent_.add();
  for (const std::string& job : known_) {
    if (current_.contains(job)) continue;
    registry_.remove(targets_name, labels_of(job));
    registry_.remove(updated_name, labels_of(job));
  }
  known_ = current_;
}

}  // namespace alloy::prometheus::operators
