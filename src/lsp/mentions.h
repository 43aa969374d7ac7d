// Finds the places where names are defined and used, for "go to definition", "find references" and
// "rename".
#pragma once

#include <string_view>
#include <vector>

#include "lsp/meanings.h"

namespace alloy::lsp {

// A name in a text and its meaning: a block with a label, or the attribute that names the item of a
// foreach.
struct Mention {
  Extent extent;
  StatementPlace target;
  bool is_declaration = false;
};

// Returns all mentions in one text of the configuration, in no particular order.
std::vector<Mention> find_mentions(const Meanings& meanings, const TextPointer& text);

// Returns the position of a target's name.
Extent name_of_target(const StatementPlace& target);

}  // namespace alloy::lsp
