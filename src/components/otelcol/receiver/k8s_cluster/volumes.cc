// Persistent volumes and the claims to them.
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/shared/kubernetes/quantity.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

constexpr std::string_view volume_phases[] = {"Pending", "Available", "Bound", "Released",
                                              "Failed"};
constexpr std::string_view claim_phases[] = {"Pending", "Bound", "Lost"};

// Returns the storage size in bytes from a Kubernetes resource list, if it has one.
std::optional<int64_t> read_storage(JsonNode resources) {
  const auto amount = kubernetes::parse_quantity(resources["storage"].scalar_text());
  return amount ? std::optional(amount->whole) : std::nullopt;
}

struct ObservedVolume final : ObservedObject {
  std::string phase;
  std::string storage_class;
  std::string reclaim_policy;
  std::optional<int64_t> capacity;
  bool operator==(const ObservedVolume&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override {
    builder.add_to_resource("k8s.storageclass.name", storage_class);
    builder.add_to_resource("k8s.persistentvolume.reclaim_policy", reclaim_policy);
    add_choice(builder, "k8s.persistentvolume.status.phase", volume_phases, phase);
    if (capacity) builder.add("k8s.persistentvolume.storage.capacity", *capacity);
  }
};

ObservedVolume read_volume(JsonNode object) {
  const JsonNode spec = object["spec"];
  ObservedVolume volume;
  volume.phase = object["status"]["phase"].text();
  volume.storage_class = spec["storageClassName"].text();
  volume.reclaim_policy = spec["persistentVolumeReclaimPolicy"].text();
  volume.capacity = read_storage(spec["capacity"]);
  volume.facts = read_annotations(object, "k8s.persistentvolume.annotation.");
  return volume;
}

struct ObservedClaim final : ObservedObject {
  std::string phase;
  std::string storage_class;
  std::optional<int64_t> request;
  std::optional<int64_t> capacity;
  bool operator==(const ObservedClaim&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override {
    builder.add_to_resource("k8s.storageclass.name", storage_class);
    add_choice(builder, "k8s.persistentvolumeclaim.status.phase", claim_phases, phase);
    if (request) builder.add("k8s.persistentvolumeclaim.storage.request", *request);
    if (capacity) builder.add("k8s.persistentvolumeclaim.storage.capacity", *capacity);
  }
};

ObservedClaim read_claim(JsonNode object) {
  const JsonNode spec = object["spec"];
  ObservedClaim claim;
  claim.phase = object["status"]["phase"].text();
  claim.storage_class = spec["storageClassName"].text();
  claim.request = read_storage(spec["resources"]["requests"]);
  claim.capacity = read_storage(object["status"]["capacity"]);
  claim.facts = read_annotations(object, "k8s.persistentvolumeclaim.annotation.");
  if (const std::string_view volume = spec["volumeName"].text(); !volume.empty())
    claim.facts.emplace_back("k8s.persistentvolume.name", volume);
  return claim;
}

}  // namespace

constexpr Kind volumes = make_kind<ObservedVolume, read_volume>(
    {"PersistentVolume", "k8s.persistentvolume", "k8s.persistentvolume.", "/api/v1",
     "persistentvolumes", /*is_namespaced=*/false});
constexpr Kind volume_claims = make_kind<ObservedClaim, read_claim>(
    {"PersistentVolumeClaim", "k8s.persistentvolumeclaim", "k8s.persistentvolumeclaim.", "/api/v1",
     "persistentvolumeclaims"});

}  // namespace alloy::otelcol::k8s_cluster
