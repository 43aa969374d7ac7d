// Namespaces and their quotas.
#include "base/ascii.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/shared/kubernetes/quantity.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

struct ObservedNamespace final : ObservedObject {
  std::string phase;
  bool operator==(const ObservedNamespace&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override {
    builder.add("k8s.namespace.phase", phase.empty() ? -1 : static_cast<int>(phase == "Active"));
  }

  // The Collector omits a namespace's labels from its entity.
  std::vector<Entity> entities(const Kind&, const ClusterState&) const override {
    Entity entity{.type = "k8s.namespace", .id_name = "k8s.namespace.uid", .id = meta.uid};
    entity.add("k8s.namespace.", {{"name", meta.name},
                                  {"phase", phase.empty() ? "unknown" : ascii::lower(phase)},
                                  {"creation_timestamp", created}});
    return {std::move(entity)};
  }
};

ObservedNamespace read_namespace(JsonNode object) {
  ObservedNamespace result;
  result.phase = object["status"]["phase"].text();
  return result;
}

struct ObservedQuota final : ObservedObject {
  static constexpr bool is_entity = false;

  struct Amount {
    std::string_view metric;  // The metric's name, a string literal.
    std::string resource;
    std::string name_space;  // Only set for a namespace's share of an OpenShift quota.
    int64_t value = 0;
    bool operator==(const Amount&) const = default;
  };
  std::vector<Amount> amounts;
  bool operator==(const ObservedQuota&) const = default;

  // The Collector counts "limits.cpu" and "requests.cpu" in thousandths, but not "cpu".
  void read(std::string_view metric, JsonNode resources, std::string_view name_space = {}) {
    for (const auto& [resource, text] : resources.members()) {
      const auto amount = kubernetes::parse_quantity(text.scalar_text());
      if (!amount) continue;
      amounts.push_back({metric, std::string(resource), std::string(name_space),
                         resource.ends_with(".cpu") ? amount->thousandths : amount->whole});
    }
  }

  void add_metrics(const Collection&, SwitchedMetricsBuilder& builder) const override {
    for (const auto& [metric, resource, name_space, value] : amounts) {
      if (name_space.empty()) {
        builder.add(metric, value, {{"resource", resource}});
      } else {
        builder.add(metric, value, {{"k8s.namespace.name", name_space}, {"resource", resource}});
      }
    }
  }
};

ObservedQuota read_resource_quota(JsonNode object) {
  ObservedQuota quota;
  quota.read("k8s.resource_quota.hard_limit", object["status"]["hard"]);
  quota.read("k8s.resource_quota.used", object["status"]["used"]);
  return quota;
}

ObservedQuota read_openshift_quota(JsonNode object) {
  const JsonNode status = object["status"];
  ObservedQuota quota;
  quota.read("openshift.clusterquota.limit", status["total"]["hard"]);
  quota.read("openshift.clusterquota.used", status["total"]["used"]);
  for (const JsonNode share : status["namespaces"].elements()) {
    const std::string name_space = read_name(share["namespace"]);
    quota.read("openshift.appliedclusterquota.limit", share["status"]["hard"], name_space);
    quota.read("openshift.appliedclusterquota.used", share["status"]["used"], name_space);
  }
  return quota;
}

}  // namespace

constexpr Kind namespaces = make_kind<ObservedNamespace, read_namespace>(
    {"Namespace", "k8s.namespace", "k8s.namespace.", "/api/v1", "namespaces",
     /*is_namespaced=*/false});
constexpr Kind resource_quotas = make_kind<ObservedQuota, read_resource_quota>(
    {"ResourceQuota", "k8s.resourcequota", "k8s.resource_quota.", "/api/v1", "resourcequotas"});
constexpr Kind openshift_quotas = make_kind<ObservedQuota, read_openshift_quota>(
    {"ClusterResourceQuota", "openshift.clusterquota", "openshift.", "/apis/quota.openshift.io/v1",
     "clusterresourcequotas", /*is_namespaced=*/false});

}  // namespace alloy::otelcol::k8s_cluster
