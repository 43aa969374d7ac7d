// Finds the position of a part of an attribute's text in the configuration.
//
// A FieldError can point at the wrong part of a text instead of the whole attribute. The part is
// a view into the struct's own string, or into one of its list of strings.
#pragma once

#include <optional>

#include "schema/fields.h"
#include "syntax/ast.h"

namespace alloy {

// Returns nothing if `part` isn't inside a string of the object, which was decoded from `block`.
std::optional<syntax::Span> place_of_text(const Schema& schema, const void* object,
                                          std::string_view part,
                                          const syntax::BlockStatement& block);

}  // namespace alloy
