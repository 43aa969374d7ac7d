// Stops the listeners that give up ports, before their pipelines change.
#include "base/contains.h"
#include "net/socket/served_ports.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/port_forecast.h"
#include "runtime/reload/update_order.h"

namespace alloy::runtime {
namespace {

bool is_module_node(const Node& node) {
  return node.is_component() && dynamic_cast<const ComponentNode*>(&node) == nullptr;
}

}  // namespace

Task<> Module::stop_moving_servers(StructurePointer next, const UpdateOrder* order) {
  const StructurePointer previous = structure();
  std::vector<NodeForecast::Move> removed;
  for (size_t i = 0; previous != nullptr && i < previous->members.size(); ++i)
    if (const Member& member = previous->members[i]; next->find(*member.node) == nullptr)
      std::ranges::move(moves_at_removal({shared_from_this(), member}),
                        std::back_inserter(removed));
  if (order->changing_servers.empty() && removed.empty()) co_return;
  PortForecast forecast(environment_.options);
  std::map<uint32_t, std::vector<NodeForecast::Move>> moves;
  for (const uint32_t index : order->changing_servers)
    moves[index] = (co_await add_to(&forecast, next, index)).moves;
  if (removed.empty() && std::ranges::all_of(moves, [](auto& each) { return each.second.empty(); }))
    co_return;
  // The sources inside a new module are only known once it is evaluated.
  for (const uint32_t index : next->order)
    if (const Node& node = *next->members[index].node;
        !moves.contains(index) && is_module_node(node) && !previous->find(node))
      co_await add_to(&forecast, next, index);
  const auto is_wanted = [&](const std::string& port) { return forecast.is_wanted(port); };
  std::optional<std::set<uint32_t>> redirected;
  std::vector<RunningNode> moving;
  std::set<std::string> closing;
  for (auto& [index, of_node] : moves) {
    const bool meets_change = order->users_of_changes.contains(index);
    for (auto& [source, ports, given_up, stays] : of_node) {
      bool stops = std::ranges::any_of(given_up, is_wanted);
      if (given_up == ports) {
        stops |= meets_change || !forecast.is_complete();
      } else if (!stops && meets_change) {
        // Stopping a source also drops connections to ports it keeps, so stop it only if it is
        // rerouted.
        if (!redirected) redirected = co_await find_redirected(next, order);
        stops = redirected->contains(index);
      }
      if (!stops) continue;
      closing.merge(ports);
      moving.push_back(source);
    }
  }
  // A removed source counts as renamed if another source wants its port.
  for (auto& [source, ports, given_up, stays] : removed) {
    if (std::ranges::none_of(given_up, is_wanted)) continue;
    closing.merge(ports);
    moving.push_back(source);
  }
  if (moving.empty()) co_return;
  // A port that nobody takes over closes at once, or data sent to it would be lost unnoticed.
  net::KeptPorts& kept = *kept_ports_.emplace_back(std::make_unique<net::KeptPorts>());
  for (const net::BoundPort& where : net::served_ports()) {
    const std::string number = net::port_number_of(where);
    if (closing.contains(number) && is_wanted(number)) kept.keep(where);
  }
  std::vector<uint32_t> own;
  TaskGroup inner(environment_.options.executor.any());
  for (const auto& [module, member] : moving) {
    if (module.get() == this)
      own.push_back(*structure()->find(*member.node));
    else
      inner.spawn(module->stop_for_rebuilding(member.node));
  }
  co_await stop_and_discard(structure(), std::move(own));
  co_await inner.join();
}

// Tells whether new values move a listener inside the node, or pass the port of a removed one on.
// Such a change needs the order of a load, or two listeners could wait for each other's ports.
Task<bool> Module::moves_inner_ports(StructurePointer present, uint32_t index) {
  const Node& node = *present->members[index].node;
  if (!is_module_node(node) || !has_listener(node)) co_return false;
  PortForecast forecast(environment_.options);
  const NodeForecast found = co_await add_to(&forecast, present, index);
  const auto is_wanted = [&](const std::string& port) { return forecast.is_wanted(port); };
  const auto needs_order = [&](const NodeForecast::Move& move) {
    return move.stays || std::ranges::any_of(move.given_up, is_wanted);
  };
  co_return std::ranges::any_of(found.moves, needs_order) &&
      contains(find_outdated(*present), index);
}

// Returns the nodes whose data may be about to reach another destination.
Task<std::set<uint32_t>> Module::find_redirected(StructurePointer next, const UpdateOrder* order) {
  PortForecast forecast(environment_.options);
  std::vector<uint32_t> redirecting;
  for (const uint32_t index : next->order) {
    const Node& node = *next->members[index].node;
    if (!order->changes[index] || !(may_take_telemetry(node) || node.kind() == Node::Kind::local))
      continue;
    if ((co_await add_to(&forecast, next, index)).may_redirect) redirecting.push_back(index);
  }
  co_return users_of(*next, std::move(redirecting));
}

}  // namespace alloy::runtime
