// Keeps clients out of a module's servers while a version that adds authentication fails to load.
#include "runtime/graph/blocks.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {

Task<std::string> Module::shut_failed_node(StructurePointer structure, uint32_t index,
                                           BlockContext context) {
  const NodePointer node = structure->members[index].node;
  std::string reason;
  if (environment_.preparation == nullptr && context.block != nullptr)
    reason = co_await node->shut_for_new_guards(std::move(context));
  const auto* const component = dynamic_cast<const ComponentNode*>(node.get());
  if (component != nullptr && component->is_half_moved())
    co_await stop_and_discard(structure, {index});
  co_return reason;
}

Task<std::string> Module::shut_for_new_guards(ModuleContent content,
                                              std::shared_ptr<EvaluationBudget> budget) {
  const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
  const StructurePointer present = structure();
  std::string first_reason;
  if (present == nullptr) co_return first_reason;
  const auto declares = std::make_shared<DeclareScope>(content.outer_declares, content.module_path);
  for (const auto& [statement, file] : content.statements) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block != nullptr && kind_of(block->name) == BlockKind::declare)
      declares->add_declare(*block, file);
  }
  for (const auto& [statement, file] : content.statements) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block == nullptr) continue;
    const auto found = present->by_id.find(block_id(*block));
    if (found == present->by_id.end()) continue;
    // Use the running module's declarations, since only it has read its imports.
    const bool is_declared = declares->find(block->name, content.occasion).block != nullptr;
    const std::string reason =
        co_await shut_failed_node(present, found->second,
                                  {.block = block,
                                   .file = file,
                                   .scope = content.variables,
                                   .declares = is_declared ? declares : present->declares,
                                   .occasion = content.occasion,
                                   .budget = budget});
    if (reason.empty()) continue;
    shut(*present->members[found->second].node, reason);
    if (first_reason.empty()) first_reason = reason;
  }
  co_return first_reason;
}

// Marks the node as failed with this reason until the next load.
void Module::shut(Node& node, const std::string& reason) {
  node.evaluated(failed(reason), environment_.options.clock.wall());
  const MutexLock lock(mutex_);
  node.schedule.shut_reason = reason;
}

void Module::forget_shut_nodes(const Structure& structure) {
  const MutexLock lock(mutex_);
  for (const Member& member : structure.members) member.node->schedule.shut_reason.clear();
}

}  // namespace alloy::runtime
