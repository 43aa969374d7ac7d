// The objects that manage pods, and autoscalers.
#include "base/ascii.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

struct Workload final : ObservedObject {
  std::vector<Reading> counts;
  Texts attributes;
  bool operator==(const Workload&) const = default;

  // The API server omits counts of a status that are zero.
  void count(std::string_view metric, JsonNode number) {
    counts.push_back({metric, static_cast<double>(number.integer())});
  }
  void count_if_set(std::string_view metric, JsonNode number) {
    if (number) count(metric, number);
  }

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override {
    for (const auto& [name, value] : attributes) builder.add_to_resource(name, value);
    for (const auto& [metric, value] : counts) builder.add(metric, value);
  }

  std::vector<Entity> entities(const Kind& kind, const ClusterState&) const override {
    Entity entity = begin_entity(kind);
    entity.add("k8s.workload.", {{"kind", std::string(kind.names.kind)}, {"name", meta.name}});
    entity.attributes[ascii::lower(kind.names.kind) + ".creation_timestamp"] = created;
    for (const OwnerReference& owner : owners) owner.add_to(entity);
    return {std::move(entity)};
  }
};

Workload read_replication_controller(JsonNode object) {
  Workload result;
  result.count_if_set("k8s.replication_controller.desired", object["spec"]["replicas"]);
  result.count("k8s.replication_controller.available", object["status"]["availableReplicas"]);
  return result;
}

Workload read_deployment(JsonNode object) {
  Workload result;
  result.count_if_set("k8s.deployment.desired", object["spec"]["replicas"]);
  result.count("k8s.deployment.available", object["status"]["availableReplicas"]);
  result.facts.emplace_back("k8s.deployment.name", object["metadata"]["name"].text());
  return result;
}

Workload read_replica_set(JsonNode object) {
  Workload result;
  result.count_if_set("k8s.replicaset.desired", object["spec"]["replicas"]);
  result.count("k8s.replicaset.available", object["status"]["availableReplicas"]);
  return result;
}

Workload read_daemon_set(JsonNode object) {
  const JsonNode status = object["status"];
  Workload result;
  result.count("k8s.daemonset.current_scheduled_nodes", status["currentNumberScheduled"]);
  result.count("k8s.daemonset.desired_scheduled_nodes", status["desiredNumberScheduled"]);
  result.count("k8s.daemonset.misscheduled_nodes", status["numberMisscheduled"]);
  result.count("k8s.daemonset.ready_nodes", status["numberReady"]);
  return result;
}

Workload read_stateful_set(JsonNode object) {
  const JsonNode status = object["status"];
  Workload result;
  result.count_if_set("k8s.statefulset.desired_pods", object["spec"]["replicas"]);
  result.count("k8s.statefulset.ready_pods", status["readyReplicas"]);
  result.count("k8s.statefulset.current_pods", status["currentReplicas"]);
  result.count("k8s.statefulset.updated_pods", status["updatedReplicas"]);
  result.count("k8s.statefulset.pod.available", status["availableReplicas"]);
  result.facts.emplace_back("current_revision", status["currentRevision"].text());
  result.facts.emplace_back("update_revision", status["updateRevision"].text());
  return result;
}

Workload read_job(JsonNode object) {
  const JsonNode status = object["status"];
  Workload result;
  result.count("k8s.job.active_pods", status["active"]);
  result.count("k8s.job.failed_pods", status["failed"]);
  result.count("k8s.job.successful_pods", status["succeeded"]);
  result.count_if_set("k8s.job.desired_successful_pods", object["spec"]["completions"]);
  result.count_if_set("k8s.job.max_parallel_pods", object["spec"]["parallelism"]);
  return result;
}

Workload read_cron_job(JsonNode object) {
  Workload result;
  const size_t active = object["status"]["active"].elements().size();
  result.counts.push_back({"k8s.cronjob.active_jobs", static_cast<double>(active)});
  result.facts.emplace_back("schedule", object["spec"]["schedule"].text());
  result.facts.emplace_back("concurrency_policy", object["spec"]["concurrencyPolicy"].text());
  return result;
}

Workload read_autoscaler(JsonNode object) {
  const JsonNode spec = object["spec"];
  Workload result;
  result.count("k8s.hpa.max_replicas", spec["maxReplicas"]);
  result.count_if_set("k8s.hpa.min_replicas", spec["minReplicas"]);
  result.count("k8s.hpa.current_replicas", object["status"]["currentReplicas"]);
  result.count("k8s.hpa.desired_replicas", object["status"]["desiredReplicas"]);
  const JsonNode target = spec["scaleTargetRef"];
  result.attributes.emplace_back("k8s.hpa.scaletargetref.apiversion", target["apiVersion"].text());
  result.attributes.emplace_back("k8s.hpa.scaletargetref.kind", target["kind"].text());
  result.attributes.emplace_back("k8s.hpa.scaletargetref.name", target["name"].text());
  return result;
}

}  // namespace

constexpr Kind replication_controllers = make_kind<Workload, read_replication_controller>(
    {"ReplicationController", "k8s.replicationcontroller", "k8s.replication_controller.", "/api/v1",
     "replicationcontrollers"});
constexpr Kind deployments = make_kind<Workload, read_deployment>(
    {"Deployment", "k8s.deployment", "k8s.deployment.", "/apis/apps/v1", "deployments"});
constexpr Kind replica_sets = make_kind<Workload, read_replica_set>(
    {"ReplicaSet", "k8s.replicaset", "k8s.replicaset.", "/apis/apps/v1", "replicasets"});
constexpr Kind daemon_sets = make_kind<Workload, read_daemon_set>(
    {"DaemonSet", "k8s.daemonset", "k8s.daemonset.", "/apis/apps/v1", "daemonsets"});
constexpr Kind stateful_sets = make_kind<Workload, read_stateful_set>(
    {"StatefulSet", "k8s.statefulset", "k8s.statefulset.", "/apis/apps/v1", "statefulsets"});
constexpr Kind jobs =
    make_kind<Workload, read_job>({"Job", "k8s.job", "k8s.job.", "/apis/batch/v1", "jobs"});
constexpr Kind cron_jobs = make_kind<Workload, read_cron_job>(
    {"CronJob", "k8s.cronjob", "k8s.cronjob.", "/apis/batch/v1", "cronjobs"});
constexpr Kind autoscalers = make_kind<Workload, read_autoscaler>(
    {"HPA", "k8s.hpa", "k8s.hpa.", "/apis/autoscaling/v2", "horizontalpodautoscalers"});

}  // namespace alloy::otelcol::k8s_cluster
