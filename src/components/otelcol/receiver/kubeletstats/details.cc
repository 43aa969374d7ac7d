#include "components/otelcol/receiver/kubeletstats/details.h"

#include <initializer_list>

#include "components/shared/kubernetes/quantity.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_kubeletstats {
namespace {

Amounts amounts_of(JsonNode resources) {
  const auto cpu = kubernetes::parse_quantity(resources["cpu"].text());
  const auto memory = kubernetes::parse_quantity(resources["memory"].text());
  return {.cores = cpu ? cpu->number() : 0,
          .bytes = memory ? static_cast<double>(memory->whole) : 0};
}

// If one container has no CPU or memory amount, the pod's sum has none either.
Amounts joined(const Amounts& left, const Amounts& right) {
  const auto add = [](double a, double b) { return a > 0 && b > 0 ? a + b : 0; };
  return {.cores = add(left.cores, right.cores), .bytes = add(left.bytes, right.bytes)};
}

// The type of a volume is the name of the member that describes it. Types that the Collector
// doesn't name aren't among `types`.
VolumeAttributes attributes_of(JsonNode source, std::initializer_list<std::string_view> types) {
  VolumeAttributes attributes;
  for (const std::string_view type : types)
    if (source[type]) attributes["k8s.volume.type"] = type;
  const auto add_disk = [&](std::string_view type, std::string_view key, std::string_view member) {
    const JsonNode disk = source[type];
    if (!disk) return;
    attributes["k8s.volume.type"] = type;
    attributes[key] = disk[member].text();
    attributes["fs.type"] = disk["fsType"].text();
    attributes["partition"] = std::to_string(disk["partition"].integer());
  };
  add_disk("awsElasticBlockStore", "aws.volume.id", "volumeID");
  add_disk("gcePersistentDisk", "gce.pd.name", "pdName");
  if (const JsonNode gluster = source["glusterfs"]) {
    attributes["k8s.volume.type"] = "glusterfs";
    attributes["glusterfs.endpoints.name"] = gluster["endpoints"].text();
    attributes["glusterfs.path"] = gluster["path"].text();
  }
  return attributes;
}

VolumeDetails details_of_volume(JsonNode volume) {
  VolumeDetails details = {
      .attributes = attributes_of(volume, {"configMap", "downwardAPI", "emptyDir", "hostPath",
                                           "persistentVolumeClaim", "secret"}),
      .claim = std::string(volume["persistentVolumeClaim"]["claimName"].text())};
  if (!details.claim.empty()) details.attributes["k8s.persistentvolumeclaim.name"] = details.claim;
  return details;
}

PodDetails details_of_pod(JsonNode pod) {
  PodDetails details;
  details.name_space = pod["metadata"]["namespace"].text();
  for (const JsonNode container : pod["spec"]["containers"].elements()) {
    const Allowance own = {.requests = amounts_of(container["resources"]["requests"]),
                           .limits = amounts_of(container["resources"]["limits"])};
    Allowance& all = details.allowance;
    all = details.containers.empty()
              ? own
              : Allowance{joined(all.requests, own.requests), joined(all.limits, own.limits)};
    details.containers[std::string(container["name"].text())].allowance = own;
  }
  for (const std::string_view list :
       {"containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"}) {
    for (const JsonNode status : pod["status"][list].elements()) {
      std::string_view id = status["containerID"].text();
      if (const size_t end = id.find("://"); end != std::string_view::npos)
        id.remove_prefix(end + 3);
      details.containers[std::string(status["name"].text())].id = id;
    }
  }
  for (const JsonNode volume : pod["spec"]["volumes"].elements())
    details.volumes.emplace(volume["name"].text(), details_of_volume(volume));
  return details;
}

}  // namespace

Result<PodsByUid> parse_pods(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  PodsByUid pods;
  for (const JsonNode pod : document.root()["items"].elements())
    pods.emplace(pod["metadata"]["uid"].text(), details_of_pod(pod));
  TRY(document.check());
  return pods;
}

Result<std::string> parse_claim(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const std::string_view volume = document.root()["spec"]["volumeName"].text();
  if (volume.empty()) return fail("it is not bound to a volume");
  return std::string(volume);
}

Result<VolumeAttributes> parse_persistent_volume(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  VolumeAttributes attributes = attributes_of(document.root()["spec"], {"local"});
  TRY(document.check());
  return attributes;
}

Result<Amounts> parse_node_capacity(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const std::vector<JsonNode> nodes = document.root()["items"].elements();
  if (nodes.empty()) return fail("there is no such node");
  const Amounts capacity = amounts_of(nodes.front()["status"]["capacity"]);
  TRY(document.check());
  return capacity;
}

}  // namespace alloy::otelcol::receiver_kubeletstats
