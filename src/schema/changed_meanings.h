// Finds what still loads as it did with an earlier release, but now does something else.
#pragma once

#include <string>
#include <string_view>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"

namespace alloy {

// Returns the table for the changelog, in Markdown.
std::string table_of_changed_meanings();

// Looks at the literals of one block, without the blocks in it.
syntax::Diagnostics find_changed_meanings(const Schema& schema, syntax::Body body,
                                          std::string_view file);

}  // namespace alloy
