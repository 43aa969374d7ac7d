// The metrics and resource attributes of otelcol.receiver.k8s_cluster.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "components/otelcol/shared/receiving/switched_metrics_builder.h"

namespace alloy::otelcol::k8s_cluster {

// The catalog of the metrics and attributes that the arguments can switch by name.
extern const MetricCatalog fixed_catalog;

// Returns "k8s.node.condition_memory_pressure" for "MemoryPressure".
std::string name_of_node_condition(std::string_view type);

// The fixed catalog plus the node metrics that the arguments ask for.
class ClusterCatalog {
 public:
  struct NodeMetric {
    std::string type;  // Kubernetes' name of the condition or resource.
    std::string metric;
    std::string unit;
  };

  ClusterCatalog(std::span<const std::string> node_conditions,
                 std::span<const std::string> allocatable_types);
  // The class can't be copied, because its members refer to each other.
  ClusterCatalog(const ClusterCatalog&) = delete;
  ClusterCatalog& operator=(const ClusterCatalog&) = delete;

  const MetricCatalog& all() const { return catalog_; }
  const std::vector<NodeMetric>& node_conditions() const { return node_conditions_; }
  const std::vector<NodeMetric>& allocatable_types() const { return allocatable_types_; }
  // Tells whether a metric with one of the space-separated prefixes is enabled.
  bool has_any_on(std::string_view prefixes, const Switches& switches) const;

 private:
  std::vector<NodeMetric> node_conditions_;
  std::vector<NodeMetric> allocatable_types_;
  std::vector<MetricKind> metrics_;
  MetricCatalog catalog_;
};

}  // namespace alloy::otelcol::k8s_cluster
