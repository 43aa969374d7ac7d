// Tells words from random letters, by how common their pairs of letters are in English.
#pragma once

#include <string_view>

namespace alloy::otelcol::redaction {

// Tells whether the letters and blanks look like words. Fewer than two of them always pass.
bool looks_like_words(std::string_view text);

}  // namespace alloy::otelcol::redaction
