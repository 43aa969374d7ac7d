// One configuration of a module: its nodes, the meaning of their blocks, and their dependencies. It
// is built from a text, checked, and never changed afterwards.
#pragma once

#include <expected>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "runtime/environment.h"
#include "runtime/graph/declares.h"
#include "runtime/graph/graph.h"
#include "runtime/graph/model.h"
#include "runtime/nodes/node.h"
#include "runtime/nodes/node_scope.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

enum class ModuleKind : unsigned char {
  root,      // The program's own configuration: services and logging belong here.
  isolated,  // A whole configuration without services or arguments, as remotecfg loads it.
  custom,    // The body of a custom component.
  foreach,   // One child of a foreach.
  imported,  // The content of an import: only declares and further imports.
};

// A module's statements, and the declarations and variables that it sees from outside.
struct ModuleContent {
  std::vector<SourcedStatement> statements;  // Empty once the structure is built.
  DeclareScopePointer outer_declares;
  std::string module_path;
  std::shared_ptr<const SearchableScope> variables;
  ObjectPointer arguments;             // Null if the module takes no arguments.
  Occasion occasion = Occasion::load;  // Why the module is loaded; later evaluations are changes.
  SingletonContext singleton = {};
  // See BlockContext::stop_senders; only for load().
  std::function<Task<>()> stop_senders = nullptr;
  bool has_other_variables = false;  // The `variables` have other values than at the last load.
};

struct Member {
  NodePointer node;
  std::shared_ptr<const Binding> binding;
};

// A problem that doesn't prevent the configuration from working but is logged.
struct StructureWarning {
  using Fields = std::vector<std::pair<std::string_view, std::string>>;

  std::string_view message;
  Fields fields;
};

struct Structure {
  explicit Structure(size_t size) : graph(size) {}

  std::vector<Member> members;  // Services first, then in the order of the text.
  Graph graph;
  std::vector<uint32_t> order;  // The order of evaluation.
  std::unordered_map<std::string_view, uint32_t> by_id;
  DeclareScopePointer declares;
  ModuleContent content;
  std::vector<StructureWarning> warnings;

  // Returns the index of the member with this very node, or null if the node is no longer a member.
  const uint32_t* find(const Node& node) const {
    const auto found = by_id.find(node.id());
    if (found == by_id.end() || members[found->second].node.get() != &node) return nullptr;
    return &found->second;
  }
};

using StructurePointer = std::shared_ptr<const Structure>;

// Makes the nodes of one module.
class NodeFactory {
 public:
  NodeFactory(Environment& environment, std::string module_id, std::weak_ptr<NodeOwner> owner)
      : environment_(environment), module_id_(std::move(module_id)), owner_(std::move(owner)) {}

  Environment& environment() const { return environment_; }
  // Each function reuses the node of the same kind and id from `previous`, or makes a new one.
  NodePointer component(const Structure* previous, const ComponentType& type,
                        const std::string& label) const;
  NodePointer custom_component(const Structure* previous, const std::string& name,
                               const std::string& label) const;
  NodePointer foreach (const Structure* previous, const std::string& label) const;
  NodePointer declare(const Structure* previous, const std::string& label) const;
  NodePointer argument(const Structure* previous, const std::string& label) const;
  NodePointer export_(const Structure* previous, const std::string& label) const;
  NodePointer local(const Structure* previous, std::string_view name) const;
  NodePointer logging(const Structure* previous) const;
  NodePointer tracing(const Structure* previous) const;
  NodePointer service(const Structure* previous, ConfiguredService& service) const;
  // Null if there is no such kind of import.
  NodePointer import(const Structure* previous, const std::string& name,
                     const std::string& label) const;

 private:
  Environment& environment_;
  std::string module_id_;
  std::weak_ptr<NodeOwner> owner_;
};

// Builds and checks the structure of a module, without changing the running one.
std::expected<StructurePointer, syntax::Diagnostics> build_structure(const NodeFactory& factory,
                                                                     ModuleKind kind,
                                                                     const Structure* previous,
                                                                     ModuleContent content);

}  // namespace alloy::runtime
