// Tells words from random letters, by how common their pairs of letters are in English.
#pragma once

#include <string_view>

namespace alloy::otelcol::redaction {

// Only letters and blanks count. A text with fewer than two of them passes.
bool looks_like_words(std::string_view text);

}  // namespace alloy::otelcol::redaction
