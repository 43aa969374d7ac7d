#include "services/pages/load_json.h"

#include "cluster/placement.h"
#include "services/cluster/cluster_load.h"
#include "services/cluster/cluster_load_state.h"

namespace alloy::pages {

void write_cluster_load(JsonWriter& json, const Cluster* cluster) {
  if (cluster == nullptr || cluster->load() == nullptr) {
    json.raw("null");
    return;
  }
  const ClusterLoadState state = cluster->load()->state();
  const auto placement = cluster->view()->placement;
  json.open('{').key("active").flag(placement != nullptr);
  json.key("ring_node").text(state.plan->ring_node).key("coordinator").text(state.coordinator);
  json.key("nodes").open('[');
  if (placement) {
    for (const auto& [name, member] : placement->plan().members) {
      json.open('{').key("name").text(name).key("zone").text(member.profile.zone);
      json.key("weight").count(member.profile.weight).key("load").count(member.load);
      json.key("fair_load").count(placement->fair_load(name)).close('}');
    }
  }
  json.close(']').key("largest").open('[');
  if (placement) {
    for (const cluster::Plan::LargeTarget& target : placement->plan().largest) {
      json.open('{').key("name").text(target.name).key("node").text(target.node);
      json.key("load").count(target.load).close('}');
    }
  }
  json.close(']').key("changes").open('[');
  for (const ClusterLoadState::Change& change : state.changes) {
    json.open('{').key("time_ms").count(static_cast<size_t>(to_unix_milliseconds(change.when)));
    json.key("reason").text(change.reason).key("from").text(change.from).key("to").text(change.to);
    json.key("load").count(change.load).close('}');
  }
  json.close(']').close('}');
}

}  // namespace alloy::pages
