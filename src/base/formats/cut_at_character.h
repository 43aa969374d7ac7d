// Shortens a text without cutting a UTF-8 character in two, which JSON and protobuf don't allow.
#pragma once

#include <string_view>

namespace alloy {

// Returns at most `bytes_max` leading bytes. A text that isn't UTF-8 loses three more at most.
inline std::string_view cut_at_character(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  size_t end = bytes_max;
  while (end > 0 && bytes_max - end < 3 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80)
    --end;
  return text.substr(0, end);
}

}  // namespace alloy
