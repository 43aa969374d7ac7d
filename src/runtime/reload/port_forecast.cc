#include "runtime/reload/port_forecast.h"

#include "runtime/lifecycle.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/node_failure.h"
#include "runtime/reload/update_order.h"

namespace alloy::runtime {
namespace {

// Shows the values that the nodes are about to have.
class ForecastScope final : public SearchableScope {
 public:
  ForecastScope(std::shared_ptr<const SearchableScope> scope, const PortForecast::Values& values)
      : scope_(std::move(scope)), values_(values) {}

  Found resolve(Path path) const override {
    const Node* const node = node_at(path);
    if (const auto next = values_.find(node); next != values_.end())
      return {next->second, node->path().size()};
    Found found = scope_->resolve(path);
    // A new output doesn't exist yet, and no port depends on it.
    const bool is_new = found.names == 0 && node != nullptr && node->failure.get() == nullptr;
    return is_new ? Found{Value(), path.size()} : std::move(found);
  }
  bool knows(Path path) const override { return scope_->knows(path); }
  const Node* node_at(Path path) const override { return scope_->node_at(path); }

 private:
  const std::shared_ptr<const SearchableScope> scope_;
  const PortForecast::Values& values_;
};

NodePointer make_node_like(const Node& node, const NodeFactory& factory) {
  const std::string label(node.label());
  if (const auto* const built_in = dynamic_cast<const ComponentNode*>(&node))
    return factory.component(nullptr, built_in->type(), label);
  if (node.kind() == Node::Kind::local) return factory.local(nullptr, label);
  if (kind_of(node.name()) == BlockKind::foreach) return factory.foreach (nullptr, label);
  return factory.custom_component(nullptr, std::string(node.name()), label);
}

RunningNodes with_inner_nodes(const RunningNode& outer) {
  const Node& node = *outer.member.node;
  RunningNodes nodes = {{join_path(outer.module->id(), node.id()), outer}};
  for (const std::shared_ptr<Module>& inner : node.modules()) nodes.merge(nodes_of(inner));
  return nodes;
}

std::set<std::string> ports_of_listener(const RunningNode& running) {
  const Node& node = *running.member.node;
  if (!is_listener(node)) return {};
  return static_cast<const ComponentNode&>(node).ports();
}

Task<Outcome> evaluate_if_enabled(NodePointer node, BlockContext context) {
  if (!node->is_component()) co_return co_await node->evaluate(std::move(context));
  const auto lifecycle = decode_lifecycle(context.block->body, context.evaluation());
  if (!lifecycle) co_return std::unexpected(Failure::decoding(lifecycle.error()));
  if (!lifecycle->is_enabled) co_return Outcome();
  const auto own_statements = without_lifecycle(context.block->body);
  syntax::BlockStatement block = *context.block;
  block.body = own_statements;
  context.block = &block;
  co_return co_await node->evaluate(std::move(context));
}

}  // namespace

std::vector<NodeForecast::Move> moves_at_removal(const RunningNode& node) {
  std::vector<NodeForecast::Move> moves;
  for (const auto& [id, each] : with_inner_nodes(node))
    if (const auto ports = ports_of_listener(each); !ports.empty())
      moves.push_back({each, ports, ports});
  return moves;
}

PortForecast::PortForecast(const ControllerOptions& running)
    : environment_(options_for_copies(running, running.executor, no_services_)) {
  environment_.load_budget.begin_load();
}

Task<NodeForecast> PortForecast::add(RunningNode node, BlockContext context) {
  const RunningNodes before = with_inner_nodes(node);
  const NodePointer copy = make_node_like(*node.member.node, {environment_, node.module->id(), {}});
  context.scope = std::make_shared<ForecastScope>(context.scope, values_);
  environment_.forecast_of = &before;
  const Outcome outcome = co_await evaluate_if_enabled(copy, std::move(context));
  note_outcome(*copy, outcome, nullptr, environment_.options.clock);
  co_await copy->close();
  environment_.forecast_of = nullptr;
  is_complete_ &= outcome.has_value();
  if (outcome) values_[node.member.node.get()] = copy->value().value_or(Value());

  const RunningNodes after = with_inner_nodes({node.module, {copy, nullptr}});
  for (const auto& [id, each] : after) wanted_.merge(ports_of_listener(each));
  NodeForecast found{.moves = {}, .may_redirect = !outcome};
  for (const auto& [id, each] : before) {
    const auto next = after.find(id);
    const bool stays = next != after.end();
    if (const auto* const running = find_node<ComponentNode>(before, id);
        running != nullptr && may_take_telemetry(*running)) {
      const auto* const changed = find_node<ComponentNode>(after, id);
      found.may_redirect |= changed == nullptr || !running->differs_only_in_amounts(*changed);
    }
    if (stays ? next->second.member.node->failure.get() != nullptr : !outcome) continue;
    NodeForecast::Move move{each, ports_of_listener(each), ports_of_listener(each), stays};
    if (stays)
      for (const std::string& port : ports_of_listener(next->second)) move.given_up.erase(port);
    if (!move.given_up.empty()) found.moves.push_back(std::move(move));
  }
  co_return found;
}

}  // namespace alloy::runtime
