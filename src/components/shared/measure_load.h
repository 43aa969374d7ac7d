// Lets a component report the cost of its targets to a cluster that balances by load.
#pragma once

#include <span>

#include "component/singleton_host.h"
#include "services/cluster/cluster_load.h"

namespace alloy {

// Registers `measure` with the cluster while the result lives. `measure` is only called for a
// clustered or singleton component, because other work is the same on every node.
[[nodiscard]] inline Cluster::Subscription measure_load(const Options& component,
                                                        const std::atomic<bool>& is_clustered,
                                                        ClusterLoad::Measure measure) {
  const auto* const service = component.services.find<Cluster>();
  if (service == nullptr || service->load() == nullptr) return {};
  return service->load()->add_measure(
      [&host = component.host, &is_clustered, measure = std::move(measure)](
          const ClusterView& view, std::vector<cluster::TargetCost>& costs) {
        const bool is_fixed = !is_clustered;
        if (is_fixed && !is_singleton(host)) return;
        const size_t first = costs.size();
        measure(view, costs);
        for (cluster::TargetCost& cost : std::span(costs).subspan(first)) cost.is_fixed = is_fixed;
      });
}

}  // namespace alloy
