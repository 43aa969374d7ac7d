// Reads tokens ahead of the parser. `if` and `for` are ordinary names unless what follows them
// could be nothing but a condition or a loop, so every older file keeps its meaning.
#pragma once

#include "syntax/source.h"

namespace alloy::syntax {

// `word` is the position of an `if` where an expression begins.
bool begins_conditional(const Source& source, Position word);
// `word` is the position of a `for` behind an opening bracket.
bool begins_loop(const Source& source, Position word);

}  // namespace alloy::syntax
