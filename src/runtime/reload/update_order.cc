#include "runtime/reload/update_order.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "component/role.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {
namespace {

enum class Turn : unsigned char { values, pipelines, after_sources_have_left };

// A custom component may have anything in it.
bool may_take_telemetry(const Node& node) {
  const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
  return built_in != nullptr ? takes_telemetry(built_in->type()) : node.is_component();
}

// Returns the nodes that lead to this one, directly or not.
std::set<uint32_t> users_of(const Structure& structure, uint32_t index) {
  std::set<uint32_t> users;
  for (std::vector<uint32_t> open = {index}; !open.empty();) {
    const uint32_t at = open.back();
    open.pop_back();
    for (const uint32_t user : structure.graph.dependants(at))
      if (users.insert(user).second) open.push_back(user);
  }
  return users;
}

// Returns the previous indices of the sources that have led to a node, and no longer do.
std::set<uint32_t> sources_leaving(const Node& node, const Structure& previous,
                                   const Structure& next) {
  std::set<uint32_t> leaving = users_of(previous, *previous.find(node));
  for (const uint32_t user : users_of(next, *next.find(node)))
    if (const uint32_t* same = previous.find(*next.members[user].node)) leaving.erase(*same);
  std::erase_if(leaving, [&](uint32_t index) {
    return !previous.graph.dependants(index).empty() || !previous.members[index].node->has_task();
  });
  return leaving;
}

}  // namespace

UpdateOrder order_updates(const Structure* previous, const Structure& next) {
  UpdateOrder order{.places = std::vector<uint32_t>(next.order.size())};
  std::iota(order.places.begin(), order.places.end(), 0U);
  if (previous == nullptr) return order;
  std::vector<Turn> turns(next.members.size(), Turn::values);
  std::vector<bool> changes(next.members.size());
  std::set<uint32_t> leaving;
  for (const uint32_t index : next.order) {
    const Member& member = next.members[index];
    const uint32_t* const before = previous->find(*member.node);
    if (before == nullptr || kind_of(member.node->name()) == BlockKind::argument ||
        previous->members[*before].binding->text.text() != member.binding->text.text())
      changes[index] = true;
    const bool takes = may_take_telemetry(*member.node);
    if (takes) turns[index] = std::max(turns[index], Turn::pipelines);
    if (takes && changes[index] && before != nullptr) {
      std::set<uint32_t> own = sources_leaving(*member.node, *previous, next);
      if (!own.empty()) turns[index] = Turn::after_sources_have_left;
      leaving.merge(own);
    }
    for (const uint32_t user : next.graph.dependants(index)) {
      turns[user] = std::max(turns[user], turns[index]);
      // A receiver stays the same when its component changes, but a value doesn't.
      if (changes[index] && (!takes || !member.node->modules().empty())) changes[user] = true;
    }
  }
  std::ranges::sort(order.places, {},
                    [&](uint32_t place) { return std::pair(turns[next.order[place]], place); });
  order.stop_at = turns.size() - std::ranges::count(turns, Turn::after_sources_have_left);
  for (const uint32_t source : leaving) {
    const uint32_t* const index = next.find(*previous->members[source].node);
    if (index == nullptr) {
      order.removed_sources.push_back(source);
    } else if (turns[*index] == Turn::after_sources_have_left) {
      order.rebuilt_sources.push_back(source);
    }
  }
  return order;
}

}  // namespace alloy::runtime
