#include "base/formats/private_key_text.h"

#include <algorithm>

#include "base/ascii.h"

namespace alloy {
namespace {

// Both the first and the last line of a key in PEM end like this.
constexpr std::string_view key_mark = "PRIVATE KEY-----";

bool ends_first_line(std::string_view before_mark) {
  constexpr size_t near_bytes = 16;  // "BEGIN " may be followed by a word such as "ENCRYPTED".
  return before_mark.substr(before_mark.size() - std::min(before_mark.size(), near_bytes))
      .contains("BEGIN ");
}

// Returns where the last line of the key at `at` begins, or 0 if the key is cut off.
size_t find_last_line(std::string_view text, size_t at) {
  const size_t mark = text.find(key_mark, at);
  if (mark == text.npos) return 0;
  const size_t last_line = text.substr(at, mark - at).rfind("-----END ");
  return last_line == text.npos ? 0 : at + last_line;
}

// Overwrites the key's Base64 and its possibly escaped line ends, and returns where that ends. If
// the key has an END line, headers and quotation marks before it don't stop this.
size_t overwrite_base64(std::string& text, size_t at) {
  for (const size_t last_line = find_last_line(text, at); at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\\' && at + 1 < text.size())
      ++at;
    else if (ascii::is_letter_or_digit(c) || c == '+' || c == '/' || c == '=')
      text[at] = 'x';
    else if (at >= last_line && !std::string_view(" \t\r\n").contains(c))
      break;
  }
  return at;
}

}  // namespace

bool contains_private_key(std::string_view text) { return text.contains(key_mark); }

std::string hide_private_keys(std::string text) {
  for (size_t at = 0; (at = text.find(key_mark, at)) != std::string::npos;) {
    const bool is_beginning = ends_first_line(std::string_view(text).substr(0, at));
    at += key_mark.size();
    if (is_beginning) at = overwrite_base64(text, at);
  }
  return text;
}

}  // namespace alloy
