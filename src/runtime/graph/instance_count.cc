#include "runtime/graph/instance_count.h"

#include <algorithm>
#include <map>

#include "runtime/lifecycle.h"
#include "runtime/nodes/custom_node.h"

namespace alloy::runtime {
namespace {

// Deeper instances are counted when their module is loaded.
constexpr size_t levels_max = 64;
// Counts are capped at this value, so that their sums can't overflow.
constexpr size_t count_max = size_t{1} << 31;

class InstanceCounter {
 public:
  explicit InstanceCounter(size_t blocks_per_module) : blocks_per_module_(blocks_per_module) {}

  // `module` contains the block, and may be null. `scope` has the declares outside of the module.
  size_t count_instance(const syntax::BlockStatement& block, const Model* module,
                        const DeclareScope& scope, size_t level) {
    if (block.name.contains('.') || std::ranges::any_of(block.body, is_lifecycle)) return 0;
    if (const auto found = module != nullptr ? module->definition_of(block.name) : std::nullopt)
      return found->block->module ? count_module(*found->block->module, scope, level) : 0;
    const Template source = scope.find(block.name, Occasion::load);
    if (source.block == nullptr) return 0;
    auto& model = models_[source.block];
    if (model == nullptr) model = Model::of(statements_of(source.block->body, source.file));
    return count_module(*model, *source.scope, level);
  }

 private:
  size_t count_module(const Model& module, const DeclareScope& scope, size_t level) {
    if (level == levels_max) return 0;
    const auto [known, is_new] = counts_.try_emplace(&module, 0);
    if (!is_new) return known->second;
    size_t count = blocks_per_module_ + module.by_id.size();
    for (const ModelBlock& block : module.blocks)
      if (block.kind == BlockKind::component || block.kind == BlockKind::custom)
        count += count_instance(*block.statement, &module, scope, level + 1);
    return known->second = std::min(count, count_max);
  }

  const size_t blocks_per_module_;
  std::map<const syntax::BlockStatement*, std::unique_ptr<const Model>> models_;
  std::map<const Model*, size_t> counts_;
};

}  // namespace

size_t count_blocks_in_instances(const Structure& structure, size_t blocks_per_module) {
  InstanceCounter counter(blocks_per_module);
  size_t count = 0;
  for (const Member& member : structure.members) {
    if (dynamic_cast<const CustomNode*>(member.node.get()) == nullptr) continue;
    const BlockText::Tree tree = member.binding->text.tree();
    count += counter.count_instance(*tree.block, nullptr, *structure.declares, 0);
  }
  return count;
}

}  // namespace alloy::runtime
