// Writes values and expressions on one line.
#pragma once

#include <string>

#include "syntax/ast.h"
#include "values/value.h"

namespace alloy::runtime {

// A meaning is for comparisons only, since it has the texts of secrets.
enum class Strings : unsigned char { shown, masked, meaning };

std::string text_of(const Value& value, Strings strings);
// Neither layout nor comments make a difference.
std::string spelling_of(const syntax::Expression& expression, const syntax::File& file,
                        Strings strings);

}  // namespace alloy::runtime
