// The expressions directly below one, for walks that treat all kinds alike.
#pragma once

#include <vector>

#include "syntax/ast.h"

namespace alloy::syntax {

// In the order of the text. A chain of operators gives all of its operands, so that a walk doesn't
// go as deep as the chain is long.
std::vector<const Expression*> parts_of(const Expression& expression);

}  // namespace alloy::syntax
