#include "runtime/sketch/sketch.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "runtime/module.h"
#include "runtime/nodes/custom_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/sketch/unknown.h"
#include "syntax/parser.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

// A node costs about as much as this many steps of an evaluation.
constexpr uint64_t steps_per_node = 100;
// Syntax trees and nodes take this much memory per byte of a module's text.
constexpr uint64_t bytes_per_text_byte = 26;
constexpr int module_depth_max = 50;

// This scope lies between the blocks and the standard library, and hides machine-specific values.
class ScopeWithoutMachine final : public SearchableScope {
 public:
  Found resolve(Path path) const override {
    return knows(path) ? Found{unknown_value(), path.size()} : Found{};
  }
  bool knows(Path path) const override {
    return is_standard_of_machine(path.front()) || path.front() == "module_path";
  }
  const Node* node_at(Path) const override { return nullptr; }
};

Value switch_of(const BlockContext& context) {
  for (const syntax::Statement* statement : context.block->body) {
    if (!is_lifecycle(statement)) continue;
    const syntax::Body body = static_cast<const syntax::BlockStatement*>(statement)->body;
    if (const auto* enabled = find_attribute(body, "enabled"))
      return value_or_unknown(*enabled, context);
  }
  return Value::boolean(true);
}

}  // namespace

Result<> Sketch::load(const ControllerOptions& running,
                      const std::vector<syntax::SourcePointer>& files) {
  ModuleContent content{.variables = std::make_shared<ScopeWithoutMachine>()};
  for (const syntax::SourcePointer& source : files) {
    const auto file = syntax::parse_file(source);
    if (!file) return std::unexpected(file.error().to_error());
    std::ranges::move(statements_of((*file)->body(), *file),
                      std::back_inserter(content.statements));
  }
  const Services no_services;
  Environment environment(options_for_copies(running, running.executor, no_services));
  environment.sketch = this;
  const auto root = Module::create(environment, {});
  boost::asio::io_context here;
  auto loading =
      boost::asio::co_spawn(here, root->load(std::move(content)), boost::asio::use_future);
  here.run();
  const auto loaded = loading.get();
  return loaded ? result_ : fail(loaded.error().diagnostics.summary());
}

// This never fails, or the module would evaluate the block for its authentication settings.
Task<Outcome> Sketch::evaluate(std::string global_id, NodePointer node, BlockContext context) {
  context.budget = budget_;
  context.is_sketch = true;
  if (!budget_->take_steps(steps_per_node + global_id.size())) co_return Outcome();
  const BlockKind kind = kind_of(node->name());
  if (node->kind() == Node::Kind::local || kind == BlockKind::argument) {
    (void)co_await node->evaluate(std::move(context));
    co_return Outcome();
  }
  if (context.block == nullptr || kind == BlockKind::declare) co_return Outcome();
  const Value enabled = node->is_component() ? switch_of(context) : Value::boolean(true);
  if (is_same(enabled, Value::boolean(false))) co_return Outcome();
  syntax::BlockStatement block = *context.block;
  auto statements = without_lifecycle(block.body);
  block.body = statements;
  context.block = &block;
  const bool is_custom = dynamic_cast<const CustomNode*>(node.get()) != nullptr;
  const auto* const declared =
      is_custom ? context.declares->find(node->name(), context.occasion).block : nullptr;
  if (declared != nullptr || kind == BlockKind::foreach) {
    co_await evaluate_module(node, context, declared != nullptr ? declared : &block);
    statements = declared != nullptr ? decltype(statements)() : without_templates(statements);
    block.body = statements;
  }
  visit_({std::move(global_id), context, enabled,
          kind == BlockKind::foreach || (is_custom && declared == nullptr)});
  co_return Outcome();
}

// The module is freed right after its evaluation, so only the enclosing modules take memory.
Task<> Sketch::evaluate_module(NodePointer node, BlockContext context,
                               const syntax::BlockStatement* text) {
  const uint64_t text_bytes = text->end.offset - text->start.offset;
  open_text_bytes_ += text_bytes;
  if (++depth_ > module_depth_max) {
    result_ = fail("its modules are nested too deeply", ErrorKind::full);
  } else if (budget_->take_steps(steps_per_node + text_bytes / 8) &&
             budget_->require_bytes(open_text_bytes_ * bytes_per_text_byte)) {
    const Outcome outcome = co_await node->evaluate(std::move(context));
    if (!outcome) result_ = fail(outcome.error().message);
    node->discard({});
  }
  --depth_;
  open_text_bytes_ -= text_bytes;
}

}  // namespace alloy::runtime
