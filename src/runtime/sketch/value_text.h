// Writes values and expressions on one line.
#pragma once

#include <string>

#include "syntax/ast.h"
#include "values/value.h"

namespace alloy::runtime {

// Strings::meaning is only for comparisons, since it includes the texts of secrets.
enum class Strings : unsigned char { shown, masked, meaning };

std::string text_of(const Value& value, Strings strings);
// Returns an expression's text, independent of its layout and comments.
std::string spelling_of(const syntax::Expression& expression, const syntax::File& file,
                        Strings strings);

}  // namespace alloy::runtime
