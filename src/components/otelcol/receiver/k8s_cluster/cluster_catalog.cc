#include "components/otelcol/receiver/k8s_cluster/cluster_catalog.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/text/letter_case.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

using enum MetricKind::Type;
using enum MetricKind::Values;
using enum ByDefault;

// Unless a row says otherwise, the metric is a gauge of whole numbers that is on.
constexpr MetricKind fixed_metrics[] = {
    {"k8s.container.cpu_limit", "Cores that the container may use.", "{cpu}", gauge, real},
    {"k8s.container.cpu_request", "Cores that the container requests.", "{cpu}", gauge, real},
    {"k8s.container.ephemeralstorage_limit", "Ephemeral storage that the container may use.", "By"},
    {"k8s.container.ephemeralstorage_request", "Ephemeral storage that the container requests.",
     "By"},
    {"k8s.container.memory_limit", "Memory that the container may use.", "By"},
    {"k8s.container.memory_request", "Memory that the container requests.", "By"},
    {"k8s.container.ready", "1 if the container is ready, otherwise 0.", ""},
    {"k8s.container.restarts", "Restarts that the kubelet remembers.", "{restart}"},
    {"k8s.container.status.reason", "1 for the reason of the container's state.", "{container}",
     sum, whole, off, "k8s.container.status.reason"},
    {"k8s.container.status.state", "1 for the container's state.", "{container}", sum, whole, off,
     "k8s.container.status.state"},
    {"k8s.container.storage_limit", "Storage that the container may use.", "By"},
    {"k8s.container.storage_request", "Storage that the container requests.", "By"},
    {"k8s.cronjob.active_jobs", "Jobs that are running.", "{job}"},
    {"k8s.daemonset.current_scheduled_nodes", "Nodes that rightly run the pod.", "{node}"},
    {"k8s.daemonset.desired_scheduled_nodes", "Nodes that should run the pod.", "{node}"},
    {"k8s.daemonset.misscheduled_nodes", "Nodes that wrongly run the pod.", "{node}"},
    {"k8s.daemonset.ready_nodes", "Nodes on which the pod is ready.", "{node}"},
    {"k8s.deployment.available", "Pods that are available.", "{pod}"},
    {"k8s.deployment.desired", "Pods that should exist.", "{pod}"},
    {"k8s.hpa.current_replicas", "Pods that the autoscaler has seen.", "{pod}"},
    {"k8s.hpa.desired_replicas", "Pods that the autoscaler wants.", "{pod}"},
    {"k8s.hpa.max_replicas", "Upper bound of the autoscaler.", "{pod}"},
    {"k8s.hpa.min_replicas", "Lower bound of the autoscaler.", "{pod}"},
    {"k8s.job.active_pods", "Pods that are pending or running.", "{pod}"},
    {"k8s.job.desired_successful_pods", "Pods that have to succeed.", "{pod}"},
    {"k8s.job.failed_pods", "Pods that have failed.", "{pod}"},
    {"k8s.job.max_parallel_pods", "Pods that may run at once.", "{pod}"},
    {"k8s.job.successful_pods", "Pods that have succeeded.", "{pod}"},
    {"k8s.namespace.phase", "1 is active, 0 is terminating.", ""},
    {"k8s.node.condition", "1 is true, 0 is false, -1 is unknown.", "{condition}", gauge, whole,
     off, "condition"},
    {"k8s.persistentvolume.status.phase", "1 for the volume's phase.", "{persistentvolume}", sum,
     whole, off, "k8s.persistentvolume.status.phase"},
    {"k8s.persistentvolume.storage.capacity", "Size of the volume.", "By", sum, whole, off},
    {"k8s.persistentvolumeclaim.status.phase", "1 for the claim's phase.",
     "{persistentvolumeclaim}", sum, whole, off, "k8s.persistentvolumeclaim.status.phase"},
    {"k8s.persistentvolumeclaim.storage.capacity", "Size of the volume that is bound.", "By", sum,
     whole, off},
    {"k8s.persistentvolumeclaim.storage.request", "Size that the claim requests.", "By", sum, whole,
     off},
    {"k8s.pod.phase", "1 Pending, 2 Running, 3 Succeeded, 4 Failed, 5 Unknown.", ""},
    {"k8s.pod.status_reason",
     "1 Evicted, 2 NodeAffinity, 3 NodeLost, 4 Shutdown, 5 UnexpectedAdmissionError, 6 other.", "",
     gauge, whole, off},
    {"k8s.replicaset.available", "Pods that are available.", "{pod}"},
    {"k8s.replicaset.desired", "Pods that should exist.", "{pod}"},
    {"k8s.replication_controller.available", "Pods that are available.", "{pod}"},
    {"k8s.replication_controller.desired", "Pods that should exist.", "{pod}"},
    {"k8s.resource_quota.hard_limit", "What the namespace may use.", "{resource}", gauge, whole, on,
     "resource"},
    {"k8s.resource_quota.used", "What the namespace uses.", "{resource}", gauge, whole, on,
     "resource"},
    {"k8s.service.endpoint.count", "Endpoints of the service.", "{endpoint}", gauge, whole, off,
     "k8s.service.endpoint.address_type k8s.service.endpoint.condition k8s.service.endpoint.zone"},
    {"k8s.service.load_balancer.ingress.count", "Addresses of the load balancer.", "{ingress}",
     gauge, whole, off},
    {"k8s.statefulset.current_pods", "Pods of the current revision.", "{pod}"},
    {"k8s.statefulset.desired_pods", "Pods that should exist.", "{pod}"},
    {"k8s.statefulset.pod.available", "Pods that are available.", "{pod}", sum, whole, off},
    {"k8s.statefulset.ready_pods", "Pods that are ready.", "{pod}"},
    {"k8s.statefulset.updated_pods", "Pods of the newest revision.", "{pod}"},
    {"openshift.appliedclusterquota.limit", "What a namespace may use.", "{resource}", gauge, whole,
     on, "k8s.namespace.name resource"},
    {"openshift.appliedclusterquota.used", "What a namespace uses.", "{resource}", gauge, whole, on,
     "k8s.namespace.name resource"},
    {"openshift.clusterquota.limit", "What all selected namespaces may use.", "{resource}", gauge,
     whole, on, "resource"},
    {"openshift.clusterquota.used", "What all selected namespaces use.", "{resource}", gauge, whole,
     on, "resource"},
};

constexpr ResourceAttributeKind resource_attributes[] = {
    {"container.id"},
    {"container.image.name"},
    {"container.image.tag"},
    {"container.runtime", off},
    {"container.runtime.version", off},
    {"k8s.container.name"},
    {"k8s.container.status.last_terminated_reason", off},
    {"k8s.cronjob.name"},
    {"k8s.cronjob.uid"},
    {"k8s.daemonset.name"},
    {"k8s.daemonset.uid"},
    {"k8s.deployment.name"},
    {"k8s.deployment.uid"},
    {"k8s.hpa.name"},
    {"k8s.hpa.scaletargetref.apiversion", off},
    {"k8s.hpa.scaletargetref.kind", off},
    {"k8s.hpa.scaletargetref.name", off},
    {"k8s.hpa.uid"},
    {"k8s.job.name"},
    {"k8s.job.uid"},
    {"k8s.kubelet.version", off},
    {"k8s.namespace.name"},
    {"k8s.namespace.uid"},
    {"k8s.node.name"},
    {"k8s.node.uid"},
    {"k8s.persistentvolume.name"},
    {"k8s.persistentvolume.reclaim_policy", off},
    {"k8s.persistentvolume.uid"},
    {"k8s.persistentvolumeclaim.name"},
    {"k8s.persistentvolumeclaim.uid"},
    {"k8s.pod.name"},
    {"k8s.pod.qos_class", off},
    {"k8s.pod.uid"},
    {"k8s.replicaset.name"},
    {"k8s.replicaset.uid"},
    {"k8s.replicationcontroller.name"},
    {"k8s.replicationcontroller.uid"},
    {"k8s.resourcequota.name"},
    {"k8s.resourcequota.uid"},
    {"k8s.service.name"},
    {"k8s.service.publish_not_ready_addresses", off},
    {"k8s.service.traffic_distribution", off},
    {"k8s.service.type"},
    {"k8s.service.uid"},
    {"k8s.statefulset.name"},
    {"k8s.statefulset.uid"},
    {"k8s.storageclass.name"},
    {"openshift.clusterquota.name"},
    {"openshift.clusterquota.uid"},
    {"os.description", off},
    {"os.type", off},
};

std::string unit_of_allocatable(std::string_view type) {
  if (type == "memory" || type == "storage" || type == "ephemeral-storage") return "By";
  return fmt::format("{{{}}}", type == "pods" ? "pod" : type);
}

}  // namespace

constexpr MetricCatalog fixed_catalog = {
    .scope =
        "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/k8sclusterreceiver",
    .metrics = fixed_metrics,
    .resource_attributes = resource_attributes,
    .schema_url = "https://opentelemetry.io/schemas/1.18.0"};

std::string name_of_node_condition(std::string_view type) {
  return "k8s.node.condition_" + ottl::snake_case(type);
}

ClusterCatalog::ClusterCatalog(std::span<const std::string> node_conditions,
                               std::span<const std::string> allocatable_types)
    : metrics_(std::begin(fixed_metrics), std::end(fixed_metrics)), catalog_(fixed_catalog) {
  const auto add_once = [](std::vector<NodeMetric>& list, NodeMetric added) {
    if (std::ranges::find(list, added.metric, &NodeMetric::metric) == list.end())
      list.push_back(std::move(added));
  };
  for (const std::string& type : node_conditions)
    add_once(node_conditions_, {type, name_of_node_condition(type), ""});
  for (const std::string& type : allocatable_types) {
    add_once(allocatable_types_,
             {type, "k8s.node.allocatable_" + ottl::snake_case(type), unit_of_allocatable(type)});
  }
  for (const NodeMetric& each : node_conditions_)
    metrics_.push_back({each.metric, "1 is true, 0 is false, -1 is unknown.", each.unit});
  for (const NodeMetric& each : allocatable_types_) {
    metrics_.push_back({each.metric, "What the node can give to pods.", each.unit, gauge,
                        each.type == "cpu" ? real : whole});
  }
  catalog_.metrics = metrics_;
}

bool ClusterCatalog::has_any_on(std::string_view prefixes, const Switches& switches) const {
  const SwitchedMetricsBuilder builder(catalog_, switches, {});
  return std::ranges::any_of(split(prefixes, ' '), [&](std::string_view prefix) {
    return std::ranges::any_of(metrics_, [&](const MetricKind& metric) {
      return metric.name.starts_with(prefix) && builder.wants(metric.name);
    });
  });
}

}  // namespace alloy::otelcol::k8s_cluster
