#include "runtime/reload/preparation.h"

#include "runtime/imports/import_node.h"
#include "runtime/module.h"

namespace alloy::runtime {

RunningNodes nodes_of(const std::shared_ptr<Module>& root) {
  RunningNodes nodes;
  const StructurePointer structure = root != nullptr ? root->structure() : nullptr;
  if (structure == nullptr) return nodes;
  for (const Member& member : structure->members) {
    if (member.node->is_switched_off()) continue;
    nodes.emplace(join_path(root->id(), member.node->id()), RunningNode{root, member});
    for (const auto& inner : member.node->modules()) nodes.merge(nodes_of(inner));
    if (const auto* import = dynamic_cast<const ImportNode*>(member.node.get()))
      nodes.merge(nodes_of(import->imported()));
  }
  return nodes;
}

// Once a module is loaded, its failure is that of a node in it, which is judged by itself.
bool Preparation::excuse(const std::string& global_id, const Member& copy) {
  const auto found = running.find(global_id);
  if (found == running.end()) return false;
  const Member& member = found->second.member;
  if (member.node->failure.get() == nullptr || !copy.node->modules().empty() ||
      member.binding->text.text() != copy.binding->text.text())
    return false;
  std::erase_if(port_wishes, [&](const PortWish& wish) { return wish.component == global_id; });
  excused.insert(global_id);
  return true;
}

Result<> Preparation::review_copy(const std::string& global_id) {
  Result<> built = services->rehearsal().take_failure();
  for (net::PortRehearsal::RefusedBind& bind : ports.take()) {
    if (!bind.port.empty()) {
      port_wishes.push_back({global_id, std::move(bind)});
    } else if (built) {
      built = std::unexpected(std::move(bind.error));
    }
  }
  return built;
}

}  // namespace alloy::runtime
