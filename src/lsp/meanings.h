// Determines the meaning of each block in a configuration: its component or part, and its possible
// contents.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "component/component.h"
#include "lsp/names.h"
#include "lsp/session.h"

namespace alloy::lsp {

using NamesPointer = std::shared_ptr<const Names>;

// A `declare` block, and the names of the configuration or module that contains it.
struct CustomComponent {
  NamesPointer names;
  StatementPlace declare;
};

struct BlockMeaning {
  // True if the block's body is a module, whose blocks can refer to each other.
  bool is_module = false;
  // The schema of the contents. Null if it is unknown or if any attribute is allowed.
  const Schema* schema = nullptr;
  const ComponentType* component = nullptr;
  const Field* field = nullptr;  // For a nested block, its field in the parent's schema.
  std::optional<CustomComponent> custom;
};

class Meanings {
 public:
  Meanings(Session& session, const TextPointer& text);

  const Names& names() const { return *names_; }
  const NamesPointer& shared_names() const { return names_; }
  const runtime::ValidateOptions& language() const { return session_.language; }

  BlockMeaning meaning_of(const StatementPlace& block) const;
  const ComponentType* find_component(std::string_view name) const;
  // Returns the user's own component with this name in the module, if there is one.
  std::optional<CustomComponent> find_custom(const NamesPointer& names, size_t module,
                                             std::string_view block_name) const;
  // The module that an import brings; null if it can't be told or read from here.
  NamesPointer read_import(const Names& names, const StatementPlace& import) const;

 private:
  NamesPointer find_import(const Names& names, const StatementPlace& import) const;
  BlockMeaning meaning_in_module(const StatementPlace& block) const;

  Session& session_;
  NamesPointer names_;
  // The results of imports by URI and statement, because many blocks can refer to the same one.
  mutable std::map<std::pair<std::string, size_t>, NamesPointer> imports_;
  // Imports of the same path share their names.
  mutable std::map<std::string, NamesPointer> imported_paths_;
};

// Returns the meaning of the schema's nested block with this name.
BlockMeaning meaning_in_schema(const Schema& schema, std::string_view name);

// Returns the argument or export blocks that are directly in a `declare` block.
std::vector<StatementPlace> parts_of_declare(const CustomComponent& component,
                                             std::string_view kind);

// Returns the argument or export block that has this label.
std::optional<StatementPlace> find_part(const CustomComponent& component, std::string_view kind,
                                        std::string_view label);

}  // namespace alloy::lsp
