// What the text of a configuration says before anything is evaluated: its blocks with their kinds
// and ids, the modules inside them, and what a name refers to. Running, validating, planning and
// masking all read this, so only this file knows the forms of the language.
//
// A model refuses nothing. Grafana Alloy's `run` and `validate` word the same errors differently,
// so each reader reports them itself.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "values/references.h"

namespace alloy {
struct ComponentType;
}  // namespace alloy

namespace alloy::runtime {

// A lookup tries at most this many parts of a dotted reference. Valid block ids have up to five.
inline constexpr size_t id_names_max = 8;

struct SourcedStatement {
  const syntax::Statement* statement;
  syntax::FilePointer file;
};
std::vector<SourcedStatement> statements_of(syntax::Body body, const syntax::FilePointer& file);
std::vector<SourcedStatement> statements_of(std::span<const syntax::FilePointer> files);

enum class BlockKind : unsigned char {
  declare,
  logging,
  tracing,
  argument,
  export_,
  foreach,
  import,
  component,  // A built-in component, or a block with an unknown name.
  custom,     // A component defined by a declare or an import.
  locals,     // The block's attributes follow it in the model as blocks of the kind `local`.
  local,
  service,
};
// Returns the kind of block for a name that neither configuration nor program defines.
BlockKind kind_of(std::string_view name);
// Returns the template of a foreach, or null. If there are several, the last one counts.
const syntax::BlockStatement* template_in(syntax::Body body);
std::vector<const syntax::Statement*> without_templates(syntax::Body body);

struct Model;

struct ModelBlock {
  BlockKind kind = BlockKind::component;
  std::string id;
  const syntax::BlockStatement* statement = nullptr;
  syntax::FilePointer file;
  size_t place = 0;  // The number of blocks before this one in the module's text.
  const syntax::AttributeStatement* local = nullptr;
  // `body` has the block's arguments, without the blocks of its module and without `lifecycle`.
  std::vector<const syntax::Statement*> body = {};
  std::vector<const syntax::Statement*> lifecycle = {};
  // The inner module of a declare, or of a foreach with a template; otherwise null.
  std::shared_ptr<Model> module = nullptr;
  const ModelBlock* repeats = nullptr;  // An earlier block with the same id, or null.

  // Tells whether Grafana Alloy's messages call it a config block.
  bool is_config() const { return kind > BlockKind::declare && kind <= BlockKind::import; }
  const syntax::Statement& text() const;
  std::vector<Reference> references() const;
  // Returns the block's component type if it is among `types`, or null.
  const ComponentType* type_among(std::span<const ComponentType* const> types) const;
  // Returns the label of a declare or an import, the variable of a foreach, or an empty text.
  std::string defined_name() const;
  // Returns the `content` expression of an import.string block, or null.
  const syntax::Expression* imported_text() const;
};

// Describes a block whose id is taken. `first` is null if the program itself has that id.
syntax::Diagnostic repetition_error(const ModelBlock& block, const ModelBlock* first);

// The model of one module. Its blocks point at each other, so it must not be moved or copied.
struct Model {
  enum class Kind : unsigned char { root, declare, foreach };
  // Tells which names are defined outside of the text. Either function may be null.
  struct Context {
    std::function<bool(std::string_view name)> is_service;
    std::function<bool(std::string_view first_name)> is_custom;
  };
  static std::unique_ptr<const Model> of(const std::vector<SourcedStatement>& statements,
                                         const Context& context = {});

  struct Found {
    const Model* module = nullptr;
    const ModelBlock* block = nullptr;
    size_t names = 0;  // The number of leading names of the reference that form the block's id.
  };
  // Finds the block that a reference names. A foreach template also sees the modules around it.
  std::optional<Found> find(const Reference& reference) const;
  // Finds the declare or the import that defines a component with this name.
  std::optional<Found> definition_of(std::string_view name) const;
  // Visits the blocks in the order of the text, and after each one those of its module.
  void for_each_block(const std::function<void(const Model&, const ModelBlock&)>& visit) const;

  Kind kind = Kind::root;
  const Model* outer = nullptr;
  // Declares come first, then config blocks, components with local values, and services.
  std::vector<ModelBlock> blocks;
  std::vector<SourcedStatement> stray_attributes;
  std::unordered_map<std::string_view, const ModelBlock*> by_id;
  // The key of both maps is the block's label.
  std::map<std::string_view, const ModelBlock*> declares;
  std::map<std::string_view, const ModelBlock*> imports;
};

}  // namespace alloy::runtime
