// Reads tokens ahead of the parser. `if` and `for` are ordinary names unless what follows them
// could be nothing but a condition or a loop, so every older file keeps its meaning.
#pragma once

#include "syntax/source.h"

namespace alloy::syntax {

// `word` is the position of an `if` where an expression begins. `bytes_read` grows by the part of
// the text that the answer needs, which is all the rest behind a bracket that isn't closed.
bool begins_conditional(const Source& source, Position word, uint64_t& bytes_read);
// `word` is the position of a `for` behind an opening bracket.
bool begins_loop(const Source& source, Position word);

}  // namespace alloy::syntax
