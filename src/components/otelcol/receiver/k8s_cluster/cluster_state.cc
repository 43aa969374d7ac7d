#include "components/otelcol/receiver/k8s_cluster/cluster_state.h"

namespace alloy::otelcol::k8s_cluster {

void ClusterState::add_kind(const Kind& kind, const kubernetes::ObjectTable& table) {
  tables_.emplace_back(&kind, &table);
}

const kubernetes::ObjectTable& ClusterState::objects(const Kind& kind) const {
  for (const auto& [known, table] : tables_)
    if (known == &kind) return *table;
  return none_;
}

const ObservedObject* ClusterState::find(const Kind& kind, std::string_view name_space,
                                         std::string_view name) const {
  const kubernetes::ObjectTable& table = objects(kind);
  const auto found = table.find(kubernetes::object_key(name_space, name));
  return found == table.end() ? nullptr : static_cast<const ObservedObject*>(found->second.get());
}

std::vector<ClusterState::Item> ClusterState::snapshot() const {
  std::vector<Item> items;
  for (const auto& [kind, table] : tables_) {
    for (const auto& [key, object] : *table)
      items.push_back({kind, std::static_pointer_cast<const ObservedObject>(object)});
  }
  return items;
}

}  // namespace alloy::otelcol::k8s_cluster
