#include "runtime/nodes/local_definitions.h"

#include "runtime/graph/blocks.h"
#include "runtime/nodes/config_nodes.h"
#include "schema/local_definition.h"

namespace alloy::runtime {
namespace {

class ScopeWithDefinitions final : public SearchableScope {
 public:
  explicit ScopeWithDefinitions(StructurePointer structure) : structure_(std::move(structure)) {}

  Found resolve(Path path) const override {
    if (path.size() != 2 || path.front() != local_definitions_name)
      return variables().resolve(path);
    const auto found = structure_->by_id.find(fmt::format("{}.{}", locals_name, path.back()));
    if (found == structure_->by_id.end()) return {};
    const auto& binding = structure_->members[found->second].binding;
    const BlockText::Tree tree = binding->text.tree();
    if (tree.attribute == nullptr) return {};
    const auto definition = std::make_shared<LocalDefinition>();
    definition->file = tree.file;
    definition->expression = tree.attribute->value;
    definition->scope =
        std::make_shared<NodeScope>(binding, std::make_shared<ScopeWithDefinitions>(structure_));
    return {Value::capsule(definition), path.size()};
  }
  bool knows(Path path) const override { return variables().knows(path); }
  const Node* node_at(Path path) const override { return variables().node_at(path); }

 private:
  const SearchableScope& variables() const { return *structure_->content.variables; }

  const StructurePointer structure_;
};

}  // namespace

std::shared_ptr<const SearchableScope> variables_for(const Member& member,
                                                     const StructurePointer& structure) {
  if (dynamic_cast<const ServiceNode*>(member.node.get()) == nullptr ||
      structure->content.variables == nullptr)
    return structure->content.variables;
  return std::make_shared<ScopeWithDefinitions>(structure);
}

}  // namespace alloy::runtime
