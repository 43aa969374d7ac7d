// Pods and their containers.
#include <algorithm>

#include "components/otelcol/receiver/k8s_cluster/cluster_state.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/otelcol/receiver/k8s_cluster/services.h"
#include "components/shared/kubernetes/image_name.h"
#include "components/shared/kubernetes/quantity.h"
#include "components/shared/kubernetes/times.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

// Metrics report these names as numbers from 1 on. An unknown name gets the next number.
constexpr std::string_view pod_phases[] = {"Pending", "Running", "Succeeded", "Failed"};
constexpr std::string_view pod_reasons[] = {"Evicted", "NodeAffinity", "NodeLost", "Shutdown",
                                            "UnexpectedAdmissionError"};

constexpr std::string_view container_states[] = {"running", "waiting", "terminated"};
constexpr std::string_view container_reasons[] = {"ContainerCreating",
                                                  "CrashLoopBackOff",
                                                  "CreateContainerConfigError",
                                                  "ErrImagePull",
                                                  "ImagePullBackOff",
                                                  "OOMKilled",
                                                  "Completed",
                                                  "Error",
                                                  "ContainerCannotRun"};

struct ContainerResource {
  std::string_view name;
  std::string_view request_metric;
  std::string_view limit_metric;
};
constexpr ContainerResource container_resources[] = {
    {"cpu", "k8s.container.cpu_request", "k8s.container.cpu_limit"},
    {"memory", "k8s.container.memory_request", "k8s.container.memory_limit"},
    {"storage", "k8s.container.storage_request", "k8s.container.storage_limit"},
    {"ephemeral-storage", "k8s.container.ephemeralstorage_request",
     "k8s.container.ephemeralstorage_limit"}};

int64_t number_among(std::span<const std::string_view> texts, std::string_view text) {
  return std::ranges::find(texts, text) - texts.begin() + 1;
}

struct PodContainer {
  std::string name;
  std::vector<Reading> resources;
  bool has_status = false;  // If set, the members below come from the container's status.
  bool is_ready = false;
  int64_t restarts = 0;
  std::string id;
  std::string image;
  std::string_view state;  // One of container_states, or empty.
  std::string reason;
  std::string last_reason;  // Why the container last terminated.
  std::optional<int64_t> started;
  bool operator==(const PodContainer&) const = default;

  void read_resources(JsonNode spec);
  void read_status(JsonNode status);
  kubernetes::ImageName image_name() const;
  void add_metrics(SwitchedMetricsBuilder& builder) const;
};

void PodContainer::read_resources(JsonNode spec) {
  const JsonNode requests = spec["requests"];
  const JsonNode limits = spec["limits"];
  for (const ContainerResource& resource : container_resources) {
    const auto add = [&](std::string_view metric, JsonNode amounts) {
      const auto amount = kubernetes::parse_quantity(amounts[resource.name].scalar_text());
      if (!amount) return;
      resources.push_back(
          {metric, resource.name == "cpu" ? amount->number() : static_cast<double>(amount->whole)});
    };
    add(resource.request_metric, requests);
    add(resource.limit_metric, limits);
  }
}

void PodContainer::read_status(JsonNode status) {
  has_status = true;
  is_ready = status["ready"].boolean();
  restarts = status["restartCount"].integer();
  const std::string_view address = status["containerID"].text();
  const size_t scheme = address.find("://");
  id = address.substr(scheme == std::string_view::npos ? 0 : scheme + 3);
  image = status["image"].text();
  last_reason = status["lastState"]["terminated"]["reason"].text();
  const JsonNode states = status["state"];
  for (const std::string_view each : container_states) {
    const JsonNode details = states[each];
    if (!details) continue;
    state = each;
    reason = details["reason"].text();
    started = kubernetes::parse_time(details["startedAt"].text());
  }
}

kubernetes::ImageName PodContainer::image_name() const {
  kubernetes::ImageName parts = kubernetes::parse_image(image);
  if (parts.tag.empty() && !parts.name.empty()) parts.tag = "latest";
  return parts;
}

void PodContainer::add_metrics(SwitchedMetricsBuilder& builder) const {
  for (const auto& [metric, value] : resources) builder.add(metric, value);
  if (!has_status) return;
  builder.add("k8s.container.restarts", restarts);
  builder.add("k8s.container.ready", is_ready);
  if (!state.empty()) add_choice(builder, "k8s.container.status.state", container_states, state);
  add_choice(builder, "k8s.container.status.reason", container_reasons, reason);
}

struct ObservedPod final : ObservedObject {
  std::string node;
  std::string phase;
  std::string reason;
  std::string quality_of_service;
  std::vector<PodContainer> containers;
  bool operator==(const ObservedPod&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override;
  std::vector<Entity> entities(const Kind& kind, const ClusterState& cluster) const override;
  const OwnerReference* find_workload(const OwnerReference& owner,
                                      const ClusterState& cluster) const;
  Entity entity_of(const PodContainer& container) const;
};

void ObservedPod::add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const {
  builder.add_to_resource("k8s.node.name", node);
  builder.add_to_resource("k8s.pod.qos_class", quality_of_service);
  builder.add("k8s.pod.phase", number_among(pod_phases, phase));
  builder.add("k8s.pod.status_reason", number_among(pod_reasons, reason));
  for (const PodContainer& container : containers) {
    const kubernetes::ImageName image = container.image_name();
    builder.begin_resource({{"container.id", container.id},
                            {"k8s.container.name", container.name},
                            {"container.image.name", image.name},
                            {"container.image.tag", image.tag},
                            {"k8s.container.status.last_terminated_reason", container.last_reason},
                            {"k8s.pod.uid", meta.uid},
                            {"k8s.pod.name", meta.name},
                            {"k8s.namespace.name", meta.name_space},
                            {"k8s.node.name", node}});
    container.add_metrics(builder);
  }
}

std::vector<Entity> ObservedPod::entities(const Kind& kind, const ClusterState& cluster) const {
  Entity pod = begin_entity(kind);
  pod.add("", {{"k8s.pod.name", meta.name},
               {"k8s.node.name", node},
               {"k8s.pod.phase", phase.empty() ? "Unknown" : phase},
               {"pod.creation_timestamp", created}});
  if (!reason.empty()) pod.attributes["k8s.pod.status_reason"] = reason;
  for (const OwnerReference& owner : owners) {
    owner.add_to(pod);
    const OwnerReference* workload = find_workload(owner, cluster);
    if (workload == nullptr) continue;
    workload->add_to(pod);
    pod.add("k8s.workload.", {{"kind", workload->kind}, {"name", workload->name}});
  }
  for (const std::string& service : cluster.service_index().names_selecting(meta))
    pod.attributes["k8s.service." + service] = "";
  std::vector<Entity> all;
  all.push_back(std::move(pod));
  for (const PodContainer& container : containers)
    if (!container.id.empty()) all.push_back(entity_of(container));
  return all;
}

// Returns the deployment of a replica set, the cron job of a job, or else the owner itself. It is
// null as long as that can't be told.
const OwnerReference* ObservedPod::find_workload(const OwnerReference& owner,
                                                 const ClusterState& cluster) const {
  const bool is_job = owner.kind == "Job";
  if (!is_job && owner.kind != "ReplicaSet") return &owner;
  const auto* between = cluster.find(is_job ? jobs : replica_sets, meta.name_space, owner.name);
  if (between == nullptr) return nullptr;
  const OwnerReference* above = between->find_owner(is_job ? "CronJob" : "Deployment");
  return above != nullptr ? above : &owner;
}

Entity ObservedPod::entity_of(const PodContainer& container) const {
  const kubernetes::ImageName image = container.image_name();
  Entity entity{.type = "container",
                .id_name = "container.id",
                .id = container.id,
                .attributes = {{"k8s.container.name", container.name},
                               {"container.image.name", image.name},
                               {"container.image.tag", image.tag},
                               {"k8s.pod.uid", meta.uid},
                               {"k8s.pod.name", meta.name},
                               {"k8s.namespace.name", meta.name_space},
                               {"k8s.node.name", node}}};
  if (container.state.empty()) return entity;
  entity.attributes["container.status"] = container.state;
  if (container.state != "running") entity.attributes["container.status.reason"] = container.reason;
  if (container.started) {
    entity.attributes["container.creation_timestamp"] =
        kubernetes::format_time_in_seconds(*container.started);
  }
  return entity;
}

// As in the Collector, init containers are left out.
ObservedPod read_pod(JsonNode object) {
  const JsonNode spec = object["spec"];
  const JsonNode status = object["status"];
  ObservedPod pod;
  pod.node = read_name(spec["nodeName"]);
  pod.phase = status["phase"].text();
  pod.reason = status["reason"].text();
  pod.quality_of_service = status["qosClass"].text();
  const std::vector<JsonNode> containers = spec["containers"].elements();
  std::map<std::string_view, JsonNode> statuses;
  for (const JsonNode each : status["containerStatuses"].elements())
    statuses.insert_or_assign(each["name"].text(), each);
  pod.containers.reserve(containers.size());
  for (const JsonNode given : containers) {
    PodContainer& container = pod.containers.emplace_back();
    container.name = given["name"].text();
    container.read_resources(given["resources"]);
    if (const auto own = statuses.extract(container.name)) container.read_status(own.mapped());
  }
  return pod;
}

}  // namespace

constexpr Kind pods = make_kind<ObservedPod, read_pod>(
    {"Pod", "k8s.pod", "k8s.pod. k8s.container.", "/api/v1", "pods"});

}  // namespace alloy::otelcol::k8s_cluster
