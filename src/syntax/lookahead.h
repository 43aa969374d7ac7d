// Reads tokens ahead of the parser. `if` and `for` are ordinary names unless what follows them
// could be nothing but a condition or a loop, so every older file keeps its meaning.
#pragma once

#include "syntax/source.h"

namespace alloy::syntax {

// Tells whether the `if` at `word` begins a conditional expression. Adds the bytes scanned to
// `bytes_read`; after an unclosed bracket, that is all the rest of the text.
bool begins_conditional(const Source& source, Position word, uint64_t& bytes_read);
// `word` is the position of a `for` behind an opening bracket.
bool begins_loop(const Source& source, Position word);

}  // namespace alloy::syntax
