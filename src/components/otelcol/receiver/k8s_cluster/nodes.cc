// Reports the metrics and entities of nodes.
#include <algorithm>

#include "base/ascii.h"
#include "base/contains.h"
#include "components/otelcol/receiver/k8s_cluster/cluster_catalog.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/shared/kubernetes/quantity.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

// Entities have only these conditions, because those of other programs may change often.
constexpr std::string_view conditions_of_kubelet[] = {"Ready", "MemoryPressure", "DiskPressure",
                                                      "PIDPressure", "NetworkUnavailable"};

int number_of_status(std::string_view status) {
  if (status == "True") return 1;
  return status == "False" ? 0 : -1;
}

struct ObservedNode final : ObservedObject {
  std::map<std::string, std::string> conditions;
  std::map<std::string, kubernetes::Quantity> allocatable;
  Texts attributes;
  bool operator==(const ObservedNode&) const = default;

  void add_metrics(const Collection& collection, SwitchedMetricsBuilder& builder) const override {
    for (const auto& [name, value] : attributes) builder.add_to_resource(name, value);
    for (const auto& [type, status] : conditions)
      builder.add("k8s.node.condition", number_of_status(status), {{"condition", type}});
    for (const auto& chosen : collection.catalog.node_conditions()) {
      const auto found = conditions.find(chosen.type);
      builder.add(chosen.metric, found == conditions.end() ? -1 : number_of_status(found->second));
    }
    for (const auto& chosen : collection.catalog.allocatable_types()) {
      const auto found = allocatable.find(chosen.type);
      if (found == allocatable.end()) continue;
      if (chosen.type == "cpu") {
        builder.add(chosen.metric, found->second.number());
      } else {
        builder.add(chosen.metric, found->second.whole);
      }
    }
  }

  std::vector<Entity> entities(const Kind& kind, const ClusterState&) const override {
    Entity entity = begin_entity(kind);
    entity.add("", {{"k8s.node.name", meta.name}, {"node.creation_timestamp", created}});
    for (const auto& [type, status] : conditions) {
      if (contains(conditions_of_kubelet, type))
        entity.attributes[name_of_node_condition(type)] = ascii::lower(status);
    }
    return {std::move(entity)};
  }
};

ObservedNode read_node(JsonNode object) {
  const JsonNode status = object["status"];
  ObservedNode node;
  for (const JsonNode condition : status["conditions"].elements())
    node.conditions.emplace(condition["type"].text(), condition["status"].text());
  for (const auto& [type, text] : status["allocatable"].members()) {
    if (const auto amount = kubernetes::parse_quantity(text.scalar_text()))
      node.allocatable.emplace(type, *amount);
  }
  const JsonNode system = status["nodeInfo"];
  node.attributes.emplace_back("k8s.kubelet.version", system["kubeletVersion"].text());
  node.attributes.emplace_back("os.type", system["operatingSystem"].text());
  node.attributes.emplace_back("os.description", system["osImage"].text());
  const std::string_view runtime = system["containerRuntimeVersion"].text();
  if (const size_t end = runtime.find("://"); end != std::string_view::npos) {
    node.attributes.emplace_back("container.runtime", runtime.substr(0, end));
    node.attributes.emplace_back("container.runtime.version", runtime.substr(end + 3));
  }
  return node;
}

}  // namespace

constexpr Kind nodes = make_kind<ObservedNode, read_node>(
    {"Node", "k8s.node", "k8s.node.", "/api/v1", "nodes", /*is_namespaced=*/false});

}  // namespace alloy::otelcol::k8s_cluster
