#include "runtime/nodes/definitions.h"

#include "runtime/graph/blocks.h"
#include "runtime/module.h"
#include "runtime/nodes/config_nodes.h"
#include "runtime/nodes/custom_node.h"
#include "values/gaps.h"

namespace alloy::runtime {
namespace {

// Offers the definitions of local values, of the exports of custom components, and of the arguments
// that these are given.
class ScopeWithDefinitions final : public SearchableScope,
                                   public std::enable_shared_from_this<ScopeWithDefinitions> {
 public:
  // The block that uses a custom component, and the module that contains that block.
  struct User {
    std::shared_ptr<const ScopeWithDefinitions> module;
    std::shared_ptr<const Binding> binding;
  };

  ScopeWithDefinitions(StructurePointer structure, User user)
      : structure_(std::move(structure)), user_(std::move(user)) {}

  Found resolve(Path path) const override {
    if (path.front() != definitions_name) return variables().resolve(path);
    const CapsulePointer found = find(path.subspan(1));
    return found != nullptr ? Found{Value::capsule(found), path.size()} : Found{};
  }
  bool knows(Path path) const override { return variables().knows(path); }
  const Node* node_at(Path path) const override { return variables().node_at(path); }

 private:
  const SearchableScope& variables() const { return *structure_->content.variables; }

  CapsulePointer find(Path path) const {
    std::string id(path.front());
    for (size_t names = 2; names <= path.size(); ++names) {
      const Member* const member = find_member((id += '.') += path[names - 1]);
      if (member == nullptr) continue;
      if (member->node->kind() == Node::Kind::local) return define(member->binding, "", names);
      if (names == path.size()) return nullptr;
      if (kind_of(member->node->name()) != BlockKind::argument)
        return find_export(*member, path[names], names + 1);
      const auto given =
          user_.module != nullptr ? user_.module->define(user_.binding, path[1], 3) : nullptr;
      return given != nullptr ? given : define(member->binding, "default", 3);
    }
    return nullptr;
  }

  CapsulePointer find_export(const Member& member, std::string_view name, size_t names) const {
    if (dynamic_cast<const CustomNode*>(member.node.get()) == nullptr) return nullptr;
    const auto modules = member.node->modules();
    StructurePointer structure = modules.empty() ? nullptr : modules.front()->structure();
    if (structure == nullptr) return nullptr;
    const auto inside = std::make_shared<ScopeWithDefinitions>(
        std::move(structure), User{shared_from_this(), member.binding});
    const Member* const exported = inside->find_member(fmt::format("export.{}", name));
    return exported != nullptr ? inside->define(exported->binding, "value", names) : nullptr;
  }

  const Member* find_member(std::string_view id) const {
    const auto found = structure_->by_id.find(id);
    return found != structure_->by_id.end() ? &structure_->members[found->second] : nullptr;
  }

  // A local value is an attribute itself, and needs no name.
  CapsulePointer define(const std::shared_ptr<const Binding>& binding, std::string_view attribute,
                        size_t names) const {
    const BlockText::Tree tree = binding->text.tree();
    const auto definition = std::make_shared<Definition>();
    definition->expression = tree.attribute != nullptr
                                 ? tree.attribute->value
                                 : find_attribute(tree.block->body, attribute);
    if (definition->expression == nullptr) return nullptr;
    definition->file = tree.file;
    definition->scope = std::make_shared<NodeScope>(binding, shared_from_this());
    definition->names = names;
    return definition;
  }

  const StructurePointer structure_;
  const User user_;
};

}  // namespace

std::shared_ptr<const SearchableScope> variables_for(const Member& member,
                                                     const StructurePointer& structure) {
  if (dynamic_cast<const ServiceNode*>(member.node.get()) == nullptr ||
      structure->content.variables == nullptr)
    return structure->content.variables;
  return std::make_shared<ScopeWithDefinitions>(structure, ScopeWithDefinitions::User());
}

}  // namespace alloy::runtime
