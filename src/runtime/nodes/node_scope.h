// The names that the expressions of one block can use: the nodes it refers to, the variables of its
// module, and for foreach children what is around them.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "runtime/graph/block_text.h"
#include "runtime/graph/searchable_scope.h"
#include "runtime/nodes/node.h"
#include "values/scope.h"

namespace alloy::runtime {

// The name of a hidden variable of imported modules. It holds the digests of the module's content
// and of each import that led to it.
inline constexpr std::string_view import_digests_name = "import digests";

// The variables of a module: module_path, and a foreach child's item.
class ModuleVariables final : public SearchableScope {
 public:
  explicit ModuleVariables(std::shared_ptr<const SearchableScope> outer = nullptr)
      : outer_(std::move(outer)) {}

  void set(std::string name, Value value);
  Found resolve(Path path) const override;
  bool knows(Path path) const override;
  const Node* node_at(Path path) const override { return outer_ ? outer_->node_at(path) : nullptr; }

 private:
  std::shared_ptr<const SearchableScope> outer_;
  std::vector<std::pair<std::string, Value>> values_;
};

// The meaning of a node's block in one configuration: its text and the nodes that it refers to.
struct Binding {
  // A use of a node's export. The edges of the data flow graph are derived from these uses.
  struct Use {
    const Node* node;
    std::string_view field;  // "receiver" in prometheus.remote_write.a.receiver; may be empty.
    auto operator<=>(const Use&) const = default;
  };

  BlockText text;
  std::vector<NodePointer> references;  // Each node appears once, sorted by id.
  std::vector<Use> uses;
};

// The scope of a node's block.
class NodeScope final : public SearchableScope {
 public:
  NodeScope(std::shared_ptr<const Binding> binding, std::shared_ptr<const SearchableScope> outer)
      : binding_(std::move(binding)), outer_(std::move(outer)) {}

  Found resolve(Path path) const override;
  bool knows(Path path) const override;
  const Node* node_at(Path path) const override;
  // Returns the last path that names a node but has no value yet; empty if there was none.
  std::string lacking_path() const;

 private:
  struct Match {
    const Node* node = nullptr;
    size_t size = 0;  // How many leading names of the path form the node's id.
  };
  // Finds the node whose id begins the path. If several match, the longest id wins.
  Match find(Path path) const;
  Value siblings(std::string_view first) const;
  Found lacking(Path path) const;

  std::shared_ptr<const Binding> binding_;
  std::shared_ptr<const SearchableScope> outer_;
  mutable Mutex mutex_;  // The children of a foreach share its scope.
  mutable std::string lacking_path_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
