// Provides information about a module for the API.
#include <set>
#include <unordered_map>

#include "base/text.h"
#include "component/role.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {
namespace {

const Field* find_export(const Node& node, std::string_view name) {
  const auto* component = dynamic_cast<const ComponentNode*>(&node);
  if (component == nullptr || component->type().exports == nullptr) return nullptr;
  for (const Field& field : component->type().exports->fields)
    if (field.name == name) return &field;
  return nullptr;
}

// Tells whether the node is a component that can show the data that passes through it.
bool supports_live_debugging(const Node& node) {
  const auto* component = dynamic_cast<const ComponentNode*>(&node);
  return component != nullptr && component->type().supports_live_debugging;
}

}  // namespace

// Visits each export that the member uses. The flag is true if data flows to the exporting node.
template <class Visit>
static void each_data_flow(const Member& member, Visit visit) {
  for (const auto& use : member.binding->uses) {
    const Field* field = find_export(*use.node, use.field);
    if (field == nullptr) continue;
    visit(*use.node, is_receiver_type(*field->type));
  }
}

// Maps each node to the ids of the nodes that pull data from it, such as the scrapers of an
// exporter's targets. Each user is visited once, however many nodes it uses.
class Takers {
 public:
  void add(const Node& user, const Member& member) {
    each_data_flow(member, [&](const Node& used, bool forward) {
      if (forward) return;
      std::vector<std::string>& ids = ids_[&used];
      if (ids.empty() || ids.back() != user.id()) ids.push_back(user.id());
    });
  }
  std::span<const std::string> of(const Node& node) const {
    const auto found = ids_.find(&node);
    return found == ids_.end() ? std::span<const std::string>() : found->second;
  }

 private:
  std::unordered_map<const Node*, std::vector<std::string>> ids_;
};

static void describe_edges(const Structure& structure, uint32_t index, const Takers& takers,
                           ComponentInfo& info) {
  const Member& member = structure.members[index];
  for (const uint32_t other : structure.graph.dependencies(index))
    if (structure.members[other].node->is_component())
      info.references_to.push_back(structure.members[other].node->id());
  each_data_flow(member, [&](const Node& used, bool forward) {
    // Each mention adds an edge, because an output may send several signals to the same component.
    if (forward) info.data_flow_edges_to.push_back(used.id());
  });
  for (const uint32_t other : structure.graph.dependants(index)) {
    const Member& user = structure.members[other];
    if (!user.node->is_component()) continue;
    info.referenced_by.push_back(user.node->id());
  }
  auto& edges = info.data_flow_edges_to;
  const std::vector<std::string> own = edges;
  std::ranges::copy_if(takers.of(*member.node), std::back_inserter(edges),
                       [&](const auto& id) { return std::ranges::find(own, id) == own.end(); });
}

// Returns the nodes that refer to this one, directly or through local values.
static std::set<uint32_t> users_of(const Structure& structure, uint32_t index) {
  std::set<uint32_t> users;
  for (std::vector<uint32_t> open = {index}; !open.empty();) {
    const uint32_t used = open.back();
    open.pop_back();
    for (const uint32_t user : structure.graph.dependants(used)) {
      const bool is_local = structure.members[user].node->kind() == Node::Kind::local;
      if (users.insert(user).second && is_local) open.push_back(user);
    }
  }
  return users;
}

std::vector<std::string> Module::unhealthy_components() const {
  std::vector<std::string> names;
  const auto present = structure();
  if (present == nullptr) return names;
  for (const Member& member : present->members) {
    const Node& node = *member.node;
    if ((node.is_component() || node.kind() == Node::Kind::local) &&
        node.health_state() == HealthState::unhealthy && !node.has_only_outage())
      names.emplace_back(node.name());
  }
  return names;
}

std::vector<ComponentInfo> Module::components() const {
  std::vector<ComponentInfo> list;
  const auto present = structure();
  if (present == nullptr) return list;
  std::unordered_map<const ComponentType*, Role> roles;
  Takers takers;
  for (const Member& member : present->members)
    if (member.node->is_component()) takers.add(*member.node, member);
  for (uint32_t i = 0; i < present->members.size(); ++i) {
    const Node& node = *present->members[i].node;
    if (!node.is_component()) continue;
    auto& info = list.emplace_back();
    info.name = node.name();
    info.local_id = node.id();
    info.module_id = options_.id;
    info.label = node.label();
    info.health = node.health();
    info.health_history = node.health_history();
    info.supports_live_debugging = supports_live_debugging(node);
    if (const auto* component = dynamic_cast<const ComponentNode*>(&node)) {
      const auto [known, is_new] = roles.try_emplace(&component->type());
      info.role = known->second = is_new ? role_of(component->type()) : known->second;
    }
    for (const auto& module : node.modules()) info.created_module_ids.push_back(module->id());
    describe_edges(*present, i, takers, info);
  }
  return list;
}

std::optional<ComponentInfo> Module::component(std::string_view local_id) const {
  const auto present = structure();
  if (present == nullptr) return std::nullopt;
  const auto found = present->by_id.find(local_id);
  if (found == present->by_id.end()) return std::nullopt;
  const Node& node = *present->members[found->second].node;
  if (!node.is_component()) return std::nullopt;
  ComponentInfo info{.name = std::string(node.name()),
                     .local_id = node.id(),
                     .module_id = options_.id,
                     .label = std::string(node.label()),
                     .health = node.health()};
  info.supports_live_debugging = supports_live_debugging(node);
  for (const auto& module : node.modules()) info.created_module_ids.push_back(module->id());
  Takers takers;
  for (const uint32_t other : users_of(*present, found->second)) {
    const Member& user = present->members[other];
    if (user.node->is_component()) takers.add(*user.node, user);
  }
  describe_edges(*present, found->second, takers, info);
  const BlockText::Tree text = present->members[found->second].binding->text.tree();
  node.describe(info, text.block == nullptr ? syntax::Body() : text.block->body);
  return info;
}

bool Module::has_component(std::string_view local_id) const {
  const auto present = structure();
  if (present == nullptr) return false;
  const auto found = present->by_id.find(local_id);
  return found != present->by_id.end() && present->members[found->second].node->is_component();
}

std::optional<ComponentValues> Module::values_of(std::string_view local_id) const {
  const auto present = structure();
  if (present == nullptr) return std::nullopt;
  const auto found = present->by_id.find(local_id);
  if (found == present->by_id.end()) return std::nullopt;
  const auto* component =
      dynamic_cast<const ComponentNode*>(present->members[found->second].node.get());
  if (component == nullptr) return std::nullopt;
  return component->values();
}

// The id is followed part by part, since callers look up each of thousands of modules.
std::shared_ptr<const Module> Module::find(std::string_view module_id) const {
  if (module_id == options_.id) return shared_from_this();
  const std::string inside = options_.id.empty() ? "" : options_.id + "/";
  const auto present = structure();
  if (present == nullptr || !module_id.starts_with(inside)) return nullptr;
  const std::vector<std::string_view> parts = split(module_id.substr(inside.size()), '/');
  const auto found = present->by_id.find(parts.front());
  if (found == present->by_id.end()) return nullptr;
  const Node& node = *present->members[found->second].node;
  if (const auto item = parts.size() > 1 ? node.item_named(parts[1]) : nullptr)
    return item->find(module_id);
  for (const auto& module : node.modules())
    if (auto within = module->find(module_id)) return within;
  return nullptr;
}

void Module::collect_metrics(MetricSink& out) const {
  if (!has_metrics_) return;
  const auto present = structure();
  if (present == nullptr) {
    metrics_.collect(Structure(0), out);
    return;
  }
  metrics_.collect(*present, out);
  for (const auto& member : present->members) {
    member.node->collect_metrics(out);
    for (const auto& module : member.node->modules()) module->collect_metrics(out);
  }
}

void Module::collect_component_metrics(MetricSink& out) const {
  const auto present = structure();
  if (present == nullptr) return;
  for (const auto& member : present->members) {
    member.node->collect_metrics(out);
    for (const auto& module : member.node->modules()) module->collect_component_metrics(out);
  }
}

}  // namespace alloy::runtime
