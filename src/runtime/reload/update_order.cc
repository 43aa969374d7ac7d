#include "runtime/reload/update_order.h"

#include <algorithm>
#include <numeric>
#include <ranges>
#include <set>
#include <tuple>

#include "component/role.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {
namespace {

enum class Turn : unsigned char { values, pipelines, after_others_have_left };

constexpr uint32_t no_chain = UINT32_MAX;

bool is_export(const Node& node) { return kind_of(node.name()) == BlockKind::export_; }

bool is_built_in(const Node& node) { return dynamic_cast<const ComponentNode*>(&node) != nullptr; }

// Tells whether the test holds for the node, or for one in its modules.
bool has_node(const Node& node, bool (*test)(const Node&)) {
  return test(node) || std::ranges::any_of(node.modules(), [&](const auto& module) {
           const StructurePointer inside = module->structure();
           return inside != nullptr &&
                  std::ranges::any_of(inside->members, [&](const Member& member) {
                    return has_node(*member.node, test);
                  });
         });
}

// Compares the previous structure with the next one. The data members use the node indices of the
// next structure.
class Comparison {
 public:
  Comparison(const Structure& previous, const Structure& next)
      : previous_(previous), next_(next), turns_(next.members.size(), Turn::values) {}

  UpdateOrder order_updates(const std::vector<uint32_t>& outdated);

 private:
  std::vector<uint32_t> find_changed_takers(std::vector<bool>& changes);
  bool is_other_argument(const Node& node) const;
  bool moves_outputs(const Member& before, const Member& after) const;
  std::set<uint32_t> find_leaving(const Node& taker) const;
  void note_sources_to_stop(const std::set<uint32_t>& leaving, UpdateOrder& order) const;
  void note_changing_servers(const std::vector<uint32_t>& takers, UpdateOrder& order) const;
  std::vector<uint32_t> find_chains(const std::set<uint32_t>& changing) const;
  void note_standstills(const std::set<uint32_t>& changing, const std::vector<uint32_t>& chains,
                        UpdateOrder& order) const;

  const Structure& previous_;
  const Structure& next_;
  std::vector<Turn> turns_;
  std::set<uint32_t> moving_;  // These nodes may route other data to outputs that they keep.
};

// Returns the existing nodes that take telemetry and change. Also assigns Turn::pipelines to the
// nodes of pipelines, and fills `moving_`.
std::vector<uint32_t> Comparison::find_changed_takers(std::vector<bool>& changes) {
  std::vector<uint32_t> takers;
  for (const uint32_t index : next_.order) {
    const Member& member = next_.members[index];
    const uint32_t* const before = previous_.find(*member.node);
    const bool is_edited = before != nullptr && previous_.members[*before].binding->text.text() !=
                                                    member.binding->text.text();
    if (is_edited && moves_outputs(previous_.members[*before], member)) moving_.insert(index);
    if (before == nullptr || is_edited || is_other_argument(*member.node)) changes[index] = true;
    const bool takes = may_take_telemetry(*member.node);
    if (takes || is_listener(*member.node)) turns_[index] = Turn::pipelines;
    if (takes && changes[index] && before != nullptr) takers.push_back(index);
    for (const uint32_t user : next_.graph.dependants(index)) {
      turns_[user] = std::max(turns_[user], turns_[index]);
      // A receiver stays the same when its component changes, but a value doesn't.
      if (changes[index] && (!takes || !member.node->modules().empty())) changes[user] = true;
    }
  }
  return takers;
}

// Tells whether the node is an argument of the module, and gets another value.
bool Comparison::is_other_argument(const Node& node) const {
  if (kind_of(node.name()) != BlockKind::argument) return false;
  const auto given_in = [&](const Structure& structure) {
    const ObjectPointer& all = structure.content.arguments;
    return all != nullptr ? all->find(node.label()) : nullptr;
  };
  const Value* const before = given_in(previous_);
  const Value* const after = given_in(next_);
  return before != nullptr && after != nullptr ? !is_same(*before, *after) : before != after;
}

// Tells whether an output that an edited node still has may now get different data.
bool Comparison::moves_outputs(const Member& before, const Member& after) const {
  const auto is_output = [&](const Node& node) {
    return turns_[*next_.find(node)] != Turn::values;
  };
  const std::vector<Binding::Use>& uses = after.binding->uses;
  std::set<Binding::Use> outputs;
  for (const Binding::Use& use : uses)
    if (is_output(*use.node)) outputs.insert(use);
  // The recorded references don't tell which of the outputs in a local value is selected.
  const bool is_behind_local =
      after.node->kind() == Node::Kind::local ||
      std::ranges::any_of(after.binding->references, [&](const NodePointer& node) {
        return node->kind() == Node::Kind::local && is_output(*node);
      });
  if (is_behind_local && outputs.size() > 1) return true;
  auto at = uses.begin();
  for (const Binding::Use& use : before.binding->uses) {
    if (!outputs.contains(use)) continue;
    at = std::find(at, uses.end(), use);
    if (at == uses.end()) return true;
    ++at;
  }
  return false;
}

// Returns the previous indices of the nodes that have sent data to `taker` and no longer should.
std::set<uint32_t> Comparison::find_leaving(const Node& taker) const {
  const std::set<uint32_t> staying = users_of(next_, {*next_.find(taker)});
  std::set<uint32_t> leaving = users_of(previous_, {*previous_.find(taker)});
  std::erase_if(leaving, [&](uint32_t index) {
    const Node& node = *previous_.members[index].node;
    const uint32_t* const after = next_.find(node);
    // A removed processor is ignored, because the nodes upstream of it decide where its data goes.
    if (after == nullptr) return !has_source(node);
    return staying.contains(*after) && !moving_.contains(*after);
  });
  return leaving;
}

// A node that can't be rerouted before its old destination changes must get no data, so the sources
// upstream of it are stopped.
void Comparison::note_sources_to_stop(const std::set<uint32_t>& leaving, UpdateOrder& order) const {
  const auto is_late = [&](uint32_t index) {
    const uint32_t* const after = next_.find(*previous_.members[index].node);
    return after == nullptr || turns_[*after] == Turn::after_others_have_left;
  };
  for (const uint32_t index : leaving) {
    const Node& node = *previous_.members[index].node;
    if (is_export(node) && order.changes[*next_.find(node)]) order.reroutes_exports = true;
  }
  std::vector<uint32_t> late;
  std::ranges::copy_if(leaving, std::back_inserter(late), is_late);
  std::set<uint32_t> feeding = users_of(previous_, late);
  feeding.insert(late.begin(), late.end());
  for (const uint32_t index : feeding) {
    const Node& node = *previous_.members[index].node;
    if (is_export(node) && is_late(index) && next_.find(node) != nullptr)
      order.reroutes_exports = true;
    if (!is_late(index) || !has_source(node)) continue;
    (next_.find(node) == nullptr ? order.removed_sources : order.rebuilt_sources).push_back(index);
  }
}

void Comparison::note_changing_servers(const std::vector<uint32_t>& takers,
                                       UpdateOrder& order) const {
  order.users_of_changes = users_of(next_, takers);
  std::vector<bool> is_used(next_.members.size());
  for (const uint32_t index : std::views::reverse(next_.order)) {
    const Node& node = *next_.members[index].node;
    // A module also changes with the content of its import, which hasn't been read yet.
    const bool may_change =
        order.changes[index] || (!is_built_in(node) && order.users_of_changes.contains(index));
    const bool is_late_value =
        is_used[index] && turns_[index] != Turn::values &&
        (node.kind() == Node::Kind::local || (node.is_component() && !is_built_in(node)));
    if (!may_change || !(is_late_value || has_node(node, is_listener))) continue;
    order.changing_servers.push_back(index);
    for (const uint32_t used : next_.graph.dependencies(index)) is_used[used] = true;
  }
  std::ranges::reverse(order.changing_servers);
}

// Returns the number of each node's chain, or no_chain. A chain begins at a changing node that
// leads to another changing node, and includes all its dependencies with the same Turn. Chains that
// touch are merged.
std::vector<uint32_t> Comparison::find_chains(const std::set<uint32_t>& changing) const {
  const Graph& graph = next_.graph;
  std::vector<bool> leads_to_change(graph.size());
  for (const uint32_t index : next_.order)
    for (const uint32_t used : graph.dependencies(index))
      if (turns_[used] == turns_[index] && (changing.contains(used) || leads_to_change[used]))
        leads_to_change[index] = true;
  std::vector<bool> is_in_chain(graph.size());
  for (const uint32_t index : std::views::reverse(next_.order)) {
    if (leads_to_change[index] && changing.contains(index)) is_in_chain[index] = true;
    for (const uint32_t used : graph.dependencies(index))
      if (is_in_chain[index] && turns_[used] == turns_[index]) is_in_chain[used] = true;
  }
  std::vector<uint32_t> chains(graph.size(), no_chain);
  std::vector<uint32_t> open;
  for (const uint32_t first : changing) {
    open.push_back(first);
    while (!open.empty()) {
      const uint32_t at = open.back();
      open.pop_back();
      if (!is_in_chain[at] || chains[at] != no_chain || turns_[at] != turns_[first]) continue;
      chains[at] = first;
      std::ranges::copy(graph.dependencies(at), std::back_inserter(open));
      std::ranges::copy(graph.dependants(at), std::back_inserter(open));
    }
  }
  return chains;
}

void Comparison::note_standstills(const std::set<uint32_t>& changing,
                                  const std::vector<uint32_t>& chains, UpdateOrder& order) const {
  std::map<uint32_t, std::vector<size_t>> steps_by_chain;
  for (size_t step = 0; step < order.places.size(); ++step) {
    const uint32_t index = next_.order[order.places[step]];
    if (chains[index] != no_chain && changing.contains(index))
      steps_by_chain[chains[index]].push_back(step);
  }
  if (steps_by_chain.empty()) return;
  const std::vector<uint32_t> heights = previous_.graph.heights(previous_.order);
  for (const std::vector<size_t>& steps : std::views::values(steps_by_chain)) {
    Standstill& standstill = order.standstills[steps.front()];
    order.standstill_ends.insert(steps.back());
    std::vector<uint32_t> before;
    for (const size_t step : steps) {
      standstill.changing.push_back(next_.members[next_.order[order.places[step]]].node);
      before.push_back(*previous_.find(*standstill.changing.back()));
    }
    const std::set<uint32_t> users = users_of(previous_, std::move(before));
    std::vector<uint32_t> in_front(users.begin(), users.end());
    std::ranges::sort(in_front, {}, [&](uint32_t index) { return heights[index]; });
    for (const uint32_t index : in_front) {
      const NodePointer& node = previous_.members[index].node;
      if (is_built_in(*node) && may_take_telemetry(*node)) standstill.in_front.push_back(node);
    }
  }
}

UpdateOrder Comparison::order_updates(const std::vector<uint32_t>& outdated) {
  std::set<uint32_t> changing;
  std::set<uint32_t> leaving;
  std::vector<uint32_t> left;
  UpdateOrder order = runtime::order_updates(nullptr, next_);
  order.changes.assign(next_.members.size(), next_.content.has_other_variables);
  for (const uint32_t index : outdated) order.changes[index] = true;
  const std::vector<uint32_t> takers = find_changed_takers(order.changes);
  note_changing_servers(takers, order);
  order.changes_sources = std::ranges::any_of(previous_.members, [&](const Member& member) {
    const uint32_t* const after = next_.find(*member.node);
    return (after == nullptr || order.changes[*after]) && has_source(*member.node);
  });
  for (const uint32_t taker : takers) {
    if (is_built_in(*next_.members[taker].node)) changing.insert(taker);
    std::set<uint32_t> own = find_leaving(*next_.members[taker].node);
    if (!own.empty()) left.push_back(taker);
    leaving.merge(own);
  }
  for (const uint32_t index : left) turns_[index] = Turn::after_others_have_left;
  for (const uint32_t index : users_of(next_, left)) turns_[index] = Turn::after_others_have_left;

  const std::vector<uint32_t> chains = find_chains(changing);
  std::ranges::sort(order.places, {}, [&](uint32_t place) {
    const uint32_t index = next_.order[place];
    return std::tuple(turns_[index], chains[index], place);
  });
  order.pipelines_at = std::ranges::count(turns_, Turn::values);
  order.stop_at = turns_.size() - std::ranges::count(turns_, Turn::after_others_have_left);
  note_sources_to_stop(leaving, order);
  note_standstills(changing, chains, order);
  return order;
}

// The search follows both the former and the next references, because any node may still fail and
// keep its former ones.
bool may_lead_to_itself(const Structure& structure, const NodePointer& start) {
  std::set<std::shared_ptr<const Node>> reached;
  std::vector<std::shared_ptr<const Node>> open = {start};
  const auto reach = [&](std::shared_ptr<const Node> node) {
    if (node != nullptr && reached.insert(node).second) open.push_back(std::move(node));
  };
  while (!open.empty()) {
    const auto at = std::move(open.back());
    open.pop_back();
    if (const auto used = at->used_nodes.get())
      for (const auto& each : *used) reach(each.lock());
    if (const uint32_t* const index = structure.find(*at))
      for (const NodePointer& each : structure.members[*index].binding->references) reach(each);
  }
  return reached.contains(start);
}

}  // namespace

std::set<uint32_t> users_of(const Structure& structure, std::vector<uint32_t> open) {
  std::set<uint32_t> users;
  while (!open.empty()) {
    const uint32_t at = open.back();
    open.pop_back();
    for (const uint32_t user : structure.graph.dependants(at))
      if (users.insert(user).second) open.push_back(user);
  }
  return users;
}

std::set<uint32_t> find_unreached(const Structure& structure, const std::vector<bool>& changes) {
  std::set<uint32_t> unreached;
  const auto is_unreached = [&](uint32_t used) { return unreached.contains(used); };
  for (const uint32_t index : structure.order)
    if (!changes[index] && std::ranges::all_of(structure.graph.dependencies(index), is_unreached))
      unreached.insert(index);
  return unreached;
}

std::set<uint32_t> find_postponed(const Structure& structure, const std::vector<bool>& changes,
                                  const std::vector<uint32_t>& outdated,
                                  const std::set<uint32_t>& holders) {
  std::vector<uint32_t> changing;
  std::ranges::copy_if(structure.order, std::back_inserter(changing),
                       [&](uint32_t index) { return changes[index]; });
  if (needs_update_order(structure, changing)) return {};
  const auto passes_change = [&](uint32_t index) {
    const Node& node = *structure.members[index].node;
    return changes[index] && (!may_take_telemetry(node) || !node.modules().empty());
  };
  const std::set<uint32_t> with_new_value(outdated.begin(), outdated.end());
  std::set<uint32_t> late;  // Nodes that wait for a server, or depend on one that does.
  std::set<uint32_t> postponed;
  for (const uint32_t index : changing) {
    if (holders.contains(index)) continue;
    const Node& node = *structure.members[index].node;
    const bool asks = !node.is_switched_off() && may_wait_for_server(node);
    int inputs = with_new_value.contains(index) || structure.content.has_other_variables ? 1 : 0;
    for (const uint32_t used : structure.graph.dependencies(index)) {
      if (!passes_change(used)) continue;
      ++inputs;
      if (late.contains(used)) late.insert(index);
    }
    if (asks) late.insert(index);
    if (asks || (inputs > 1 && late.contains(index))) postponed.insert(index);
  }
  for (const uint32_t index : std::views::reverse(changing))
    for (const uint32_t used : structure.graph.dependencies(index))
      if (postponed.contains(index) && late.contains(used) && passes_change(used))
        postponed.insert(used);
  return postponed;
}

bool may_wait_for_server(const Node& node) {
  return has_node(node, [](const Node& each) {
    const auto* const built_in = dynamic_cast<const ComponentNode*>(&each);
    return built_in != nullptr && built_in->asks_server();
  });
}

bool may_take_telemetry(const Node& node) {
  const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
  return built_in != nullptr ? takes_telemetry(built_in->type()) : node.is_component();
}

bool is_listener(const Node& node) {
  const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
  return built_in != nullptr && listens(built_in->type());
}

bool has_listener(const Node& node) { return has_node(node, is_listener); }

bool has_source(const Node& node) {
  return has_node(node, [](const Node& each) {
    const auto* const built_in = dynamic_cast<const ComponentNode*>(&each);
    return built_in != nullptr && each.has_task() && role_of(built_in->type()) == Role::source;
  });
}

Senders find_senders(const Structure& previous, const Structure& next, const Node& module) {
  Senders senders{.users = users_of(next, {*next.find(module)})};
  for (const uint32_t index : users_of(previous, {*previous.find(module)})) {
    const Node& node = *previous.members[index].node;
    const uint32_t* const after = next.find(node);
    // A node that stops using the module may be evaluated already, and wouldn't be rebuilt.
    if (after != nullptr && !senders.users.contains(*after)) continue;
    if (has_source(node)) senders.sources.push_back(index);
    senders.has_export |= is_export(node);
  }
  return senders;
}

void note_evaluation(const Structure& structure, const Member& member, const Outcome& outcome) {
  Node& node = *member.node;
  if (outcome) {
    const std::vector<NodePointer>& used = member.binding->references;
    node.used_nodes.set(used.empty() ? nullptr
                                     : std::make_shared<std::vector<std::weak_ptr<const Node>>>(
                                           used.begin(), used.end()));
    node.set_left_behind(false);
  } else if (node.used_nodes.get() != nullptr && may_lead_to_itself(structure, member.node)) {
    node.set_left_behind(true);
  }
}

bool needs_update_order(const Structure& structure, std::vector<uint32_t> nodes) {
  std::set<uint32_t> reached(nodes.begin(), nodes.end());
  size_t servers = 0;
  size_t to_order = 0;  // A listening exporter is both server and receiver, but counts once.
  std::vector<uint32_t> takers;
  while (!nodes.empty()) {
    const uint32_t at = nodes.back();
    nodes.pop_back();
    const Node& node = *structure.members[at].node;
    if (is_listener(node)) ++servers;
    if (is_listener(node) || may_take_telemetry(node)) ++to_order;
    if (may_take_telemetry(node)) {
      takers.push_back(at);
      continue;
    }
    for (const uint32_t user : structure.graph.dependants(at))
      if (reached.insert(user).second) nodes.push_back(user);
  }
  if (to_order < 2) return false;
  return servers > 0 || std::ranges::any_of(users_of(structure, takers), [&](uint32_t user) {
           return reached.contains(user) && has_node(*structure.members[user].node, is_listener);
         });
}

UpdateOrder order_updates(const Structure* previous, const Structure& next,
                          const std::vector<uint32_t>& outdated) {
  if (previous != nullptr) return Comparison(*previous, next).order_updates(outdated);
  const size_t size = next.order.size();
  UpdateOrder order{.places = std::vector<uint32_t>(size), .stop_at = size};
  std::iota(order.places.begin(), order.places.end(), 0U);
  return order;
}

}  // namespace alloy::runtime
