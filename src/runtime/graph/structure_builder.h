// Makes a Structure from the statements of a module, with all checks that need no evaluation.
#pragma once

#include <bitset>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/environment.h"
#include "runtime/graph/structure.h"
#include "values/references.h"

namespace alloy::runtime {

class StructureBuilder {
 public:
  StructureBuilder(const NodeFactory& factory, ModuleKind kind, const Structure* previous,
                   ModuleContent content);

  std::expected<StructurePointer, syntax::Diagnostics> build();

 private:
  using Block = ModelBlock;
  // A node that is yet to be added to the module's graph.
  struct Draft {
    NodePointer node;
    std::shared_ptr<Binding> binding;
    const Block* block;  // Null if the node runs with defaults.
  };

  bool read_model();
  void add_services();
  void add_declares();
  void add_config_blocks();
  void add_config_block(const Block& block);
  void check_arguments();
  void add_component(const Block& block);
  // Returns false and adds a diagnostic if a block with the same id already exists.
  bool is_new(const Block& block);
  void add(NodePointer node, const Block* block);

  void connect();
  void connect_references(uint32_t from);
  void connect_reference(uint32_t from, const Reference& reference, bool must_exist);
  bool connect_arguments(uint32_t from);
  void connect_declares(uint32_t from, std::string_view component_name);
  void check_standard(const Block& block, const Reference& reference);
  void warn_of_unknown_name(const Reference& reference);
  void check_cycles();
  void follow_locals();

  void error(const Block& block, std::string message);
  void warn(std::string_view message, StructureWarning::Fields fields);
  bool in_module() const { return kind_ != ModuleKind::root && kind_ != ModuleKind::imported; }
  const ControllerOptions& options() const { return factory_.environment().options; }

  const NodeFactory& factory_;
  ModuleKind kind_;
  const Structure* previous_;
  ModuleContent content_;
  syntax::Diagnostics diagnostics_;
  std::vector<StructureWarning> warnings_;
  std::unique_ptr<const Model> model_;
  std::shared_ptr<DeclareScope> declares_;
  std::vector<Draft> drafts_;
  std::unordered_map<std::string_view, uint32_t> by_id_;
  // Bit n is set if an id has n names, which saves most lookups. The last bit is for longer ids.
  std::bitset<64> id_sizes_;
  std::map<std::string_view, uint32_t> declare_nodes_;  // The key is the label.
  std::map<std::string_view, uint32_t> import_nodes_;   // The key is the label.
  std::optional<uint32_t> last_with_all_arguments_;
  std::unique_ptr<Structure> structure_;
};

}  // namespace alloy::runtime
