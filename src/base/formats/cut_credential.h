// Recognises the end of a file whose writer has died within a token or password.
#pragma once

#include <string_view>

namespace alloy {

// Secrets often lack a line end, and a new one may be shorter. But nobody replaces a long one by a
// few letters that anybody can guess. The sizes are those of the file, before and now.
inline bool has_shrunk_to_guessable(std::string_view unended_line, size_t former_bytes,
                                    size_t bytes, bool has_user) {
  constexpr size_t safe_bytes_min = 8;
  const std::string_view password = unended_line.substr(has_user ? unended_line.find(':') + 1 : 0);
  return !unended_line.empty() && password.size() < safe_bytes_min &&
         bytes + safe_bytes_min <= former_bytes;
}

}  // namespace alloy
