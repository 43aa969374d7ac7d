// Determines which blocks of a configuration see each other, and the meaning of names in them.
//
// The rules are those of the runtime. A module is the root, the inside of a declare or the template
// of a foreach. Only a template sees the blocks around it; declares and imports are visible
// everywhere inside.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lsp/workspace.h"

namespace alloy::lsp {

// One statement of one text.
struct StatementPlace {
  TextPointer text;
  size_t index = no_statement;

  const OutlineStatement& statement() const { return text->outline.statements[index]; }
  bool operator==(const StatementPlace& other) const {
    return index == other.index && text->uri == other.text->uri;
  }
};

// The value of an attribute of the block, if it is nothing but a string.
std::optional<std::string> text_attribute(const StatementPlace& block, std::string_view name);
// Returns the attribute or block with this name that is directly in the block.
std::optional<StatementPlace> find_in_block(const StatementPlace& block, std::string_view name);

bool is_local_value(const StatementPlace& place);

inline constexpr size_t no_module = static_cast<size_t>(-1);

class Names {
 public:
  enum class ModuleKind : unsigned char { root, declare, foreach };

  struct Module {
    ModuleKind kind = ModuleKind::root;
    size_t outer = no_module;
    std::optional<StatementPlace> block;  // The declare or foreach block.
    // The key is the id; a local value counts as a block. If several are equal, the first one
    // counts.
    std::map<std::string, StatementPlace, std::less<>> blocks;
    std::map<std::string, StatementPlace, std::less<>> custom;  // Declares and imports, by label.
    // The name of the item in a template of foreach, and the attribute that defines it.
    std::string variable;
    std::optional<StatementPlace> variable_place;
  };

  // The target of a path, and the number of names that lead to it.
  struct Found {
    StatementPlace place;
    size_t names = 0;
  };

  explicit Names(Configuration configuration);

  const Configuration& configuration() const { return configuration_; }
  const Module& module(size_t index) const { return modules_[index]; }
  // Returns the module that contains the statement.
  size_t module_around(const StatementPlace& place) const;
  // Returns the module inside the block; no_module for most blocks.
  size_t module_inside(const StatementPlace& place) const;
  // Returns the module that contains the cursor.
  size_t module_at(const TextPointer& text, size_t offset) const;

  std::optional<Found> find(size_t module, std::span<const std::string_view> path) const;
  std::optional<Found> find(const TextPointer& text, const NameUse& use) const;
  // Returns the declare or import block with this label.
  std::optional<StatementPlace> find_custom(size_t module, std::string_view label) const;

 private:
  struct Modules {
    size_t around = no_module;
    size_t inside = no_module;
  };

  void add(const TextPointer& text);
  size_t open_module(const StatementPlace& place, size_t around);
  const Modules& modules_of(const StatementPlace& place) const;

  Configuration configuration_;
  std::vector<Module> modules_;
  // Keyed by the text's URI, and then indexed by statement.
  std::map<std::string, std::vector<Modules>, std::less<>> by_text_;
};

// Returns the parts of a dotted name, as written in the text.
std::vector<std::string_view> path_of(const OpenText& text, const NameUse& use);

}  // namespace alloy::lsp
