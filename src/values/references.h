// The names that expressions use: what the graph of components is made from.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "syntax/ast.h"

namespace alloy {

// A dotted path in an expression, as long as it consists of names only: a.b.c in a.b.c[0].d.
struct Reference {
  std::vector<syntax::Identifier> names;

  syntax::Span span() const { return {names.front().position, names.back().end()}; }
  std::string to_string() const;  // Joins the names, as in "a.b.c".
};

// Returns all references in text order, except those to variables of loops and dynamic blocks.
std::vector<Reference> references(const syntax::Expression& expression);
std::vector<Reference> references(syntax::Body body);

}  // namespace alloy
