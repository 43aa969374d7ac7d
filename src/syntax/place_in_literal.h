// From a byte of a string's value to the place in the configuration that it came from.
#pragma once

#include <cstddef>

#include "syntax/ast.h"

namespace alloy::syntax {

// The literal must be a string. An offset beyond its value maps to its last character.
Position place_in_literal(const LiteralExpression& literal, size_t value_offset);

}  // namespace alloy::syntax
