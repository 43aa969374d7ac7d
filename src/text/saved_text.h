// Text files as editors save them: with a byte order mark, in UTF-16, or in Windows-1252.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

struct SavedText {
  std::string text;  // The content in UTF-8, without a byte order mark.
  // The first line, from 1, that was not UTF-8 and was read as Windows-1252; 0 if there is none.
  // That encoding is a guess, so callers that can warn should do so.
  size_t guessed_line = 0;
};

SavedText decode_saved_text(std::string_view bytes);

}  // namespace alloy
