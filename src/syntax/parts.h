// Lists an expression's direct subexpressions, for traversals that treat all kinds alike.
#pragma once

#include <vector>

#include "syntax/ast.h"

namespace alloy::syntax {

// Returns the subexpressions in source order. A chain of operators yields all its operands at once,
// so that a long chain causes no deep recursion.
std::vector<const Expression*> parts_of(const Expression& expression);

}  // namespace alloy::syntax
