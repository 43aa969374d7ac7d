#include "components/otelcol/processor/k8sattributes/cluster_objects.h"

#include <fmt/ranges.h>

namespace alloy::otelcol::k8sattributes {
namespace {

using kubernetes::ObjectType;

std::string text(JsonNode node) { return std::string(node.text()); }

template <class T>
T with_owners(JsonNode object) {
  T result;
  result.meta = kubernetes::decode_meta(object);
  for (const JsonNode& owner : object["metadata"]["ownerReferences"].elements()) {
    result.owners.push_back({.kind = text(owner["kind"]),
                             .name = text(owner["name"]),
                             .uid = text(owner["uid"]),
                             .is_controller = owner["controller"].boolean()});
  }
  return result;
}

Workload decode_workload(JsonNode object) { return with_owners<Workload>(object); }

void add_containers(PodObject& pod, JsonNode specs, JsonNode statuses) {
  const std::vector<JsonNode> known = statuses.elements();
  for (const JsonNode& spec : specs.elements()) {
    PodContainer& added = pod.containers.emplace_back();
    added.name = text(spec["name"]);
    added.image = text(spec["image"]);
    for (const JsonNode& status : known) {
      if (status["name"].text() != added.name) continue;
      const std::string_view id = status["containerID"].text();
      const size_t scheme = id.find("://");
      added.has_status = true;
      added.id = id.substr(scheme == std::string_view::npos ? 0 : scheme + 3);
      added.image_id = text(status["imageID"]);
      added.restarts = status["restartCount"].integer();
    }
  }
}

PodObject decode_pod(JsonNode object) {
  PodObject pod = with_owners<PodObject>(object);
  const JsonNode spec = object["spec"];
  const JsonNode status = object["status"];
  pod.created = text(object["metadata"]["creationTimestamp"]);
  pod.started = text(status["startTime"]);
  pod.ip = text(status["podIP"]);
  pod.node = text(spec["nodeName"]);
  pod.hostname = text(spec["hostname"]);
  pod.is_on_host_network = spec["hostNetwork"].boolean();
  const std::string_view phase = status["phase"].text();
  pod.is_finished = phase == "Succeeded" || phase == "Failed";
  add_containers(pod, spec["containers"], status["containerStatuses"]);
  add_containers(pod, spec["initContainers"], status["initContainerStatuses"]);
  return pod;
}

constexpr ObjectType workload_type(std::string_view name, std::string_view prefix,
                                   std::string_view plural) {
  const bool is_namespaced = name != "namespace" && name != "node";
  auto type =
      kubernetes::object_type<Workload, decode_workload>(name, prefix, plural, is_namespaced);
  type.needs_only_metadata = true;
  return type;
}

kubernetes::Selectors pod_selectors(const FilterBlock& filter) {
  std::vector<std::string> fields;
  std::vector<std::string> labels;
  for (const FilterArguments& each : filter.fields_) fields.push_back(each.selector());
  for (const FilterArguments& each : filter.labels) labels.push_back(each.selector());
  if (!filter.node.empty()) fields.push_back("spec.nodeName=" + filter.node);
  return {.label = fmt::format("{}", fmt::join(labels, ",")),
          .field = fmt::format("{}", fmt::join(fields, ","))};
}

}  // namespace

constinit const ObjectType pod_type =
    kubernetes::object_type<PodObject, decode_pod>("pod", "/api/v1", "pods");
constinit const ObjectType namespace_type = workload_type("namespace", "/api/v1", "namespaces");
constinit const ObjectType node_type = workload_type("node", "/api/v1", "nodes");
constinit const ObjectType replica_set_type =
    workload_type("replicaset", "/apis/apps/v1", "replicasets");
constinit const ObjectType deployment_type =
    workload_type("deployment", "/apis/apps/v1", "deployments");
constinit const ObjectType stateful_set_type =
    workload_type("statefulset", "/apis/apps/v1", "statefulsets");
constinit const ObjectType daemon_set_type =
    workload_type("daemonset", "/apis/apps/v1", "daemonsets");
constinit const ObjectType job_type = workload_type("job", "/apis/batch/v1", "jobs");

std::vector<kubernetes::ObjectWatch::Wanted> objects_to_watch(const Arguments& arguments) {
  const FilterBlock& filter = arguments.filter;
  const ExtractBlock& extract = arguments.extract;
  const auto has_rules = [&](const ObjectType& type) {
    const auto is_from = [&](const ExtractArguments& each) { return each.from == type.name; };
    return std::ranges::any_of(extract.labels, is_from) ||
           std::ranges::any_of(extract.annotations, is_from);
  };
  std::vector<kubernetes::ObjectWatch::Wanted> all;
  all.push_back(
      {.type = &pod_type, .name_space = filter.name_space, .selectors = pod_selectors(filter)});
  const auto add = [&](const ObjectType& type, bool is_needed, std::string_view only = "") {
    if (!is_needed && !has_rules(type)) return;
    all.push_back(
        {.type = &type,
         .name_space = type.is_namespaced ? filter.name_space : "",
         .selectors = {.label = "",
                       .field = only.empty() ? "" : fmt::format("metadata.name={}", only)}});
  };
  add(namespace_type, extract.wants("k8s.cluster.uid"),
      has_rules(namespace_type) ? "" : system_namespace);
  add(node_type, extract.wants("k8s.node.uid"), filter.node);
  add(replica_set_type,
      has_rules(deployment_type) || extract.wants("k8s.deployment.uid") ||
          (!extract.deployment_name_from_replicaset && extract.wants("k8s.deployment.name")));
  add(deployment_type, false);
  add(stateful_set_type, false);
  add(daemon_set_type, false);
  add(job_type, extract.wants("k8s.cronjob.uid"));
  return all;
}

}  // namespace alloy::otelcol::k8sattributes
