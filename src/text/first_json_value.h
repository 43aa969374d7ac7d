// Finds where the first JSON value of a text ends. Bodies of requests may have anything behind it:
// Grafana Alloy's decoder stops there.
#pragma once

#include <string_view>

namespace alloy {

// Returns the text up to the end of its first object or array. Errors in the value are left to
// the parser.
inline std::string_view first_json_value(std::string_view text) {
  int depth = 0;
  bool is_text = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (is_text) {
      if (c == '\\') ++i;
      if (c == '"') is_text = false;
      continue;
    }
    if (c == '"') is_text = true;
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth == 0) return text.substr(0, i + 1);
  }
  return text;
}

}  // namespace alloy
