#include "ottl/text/letter_case.h"

#include "base/formats/unicode.h"
#include "base/text.h"
#include "text/go_strings.h"

namespace alloy::ottl {
namespace {

enum class Sort : unsigned char { other, small, capital, digit };

Sort sort_of(char c) {
  if (c >= 'a' && c <= 'z') return Sort::small;
  if (c >= 'A' && c <= 'Z') return Sort::capital;
  return c >= '0' && c <= '9' ? Sort::digit : Sort::other;
}

// Tells whether a new word begins at the second of three characters. The last one of several
// capitals belongs to the small letters after it.
bool begins_word(Sort before, Sort here, Sort after) {
  if (before == Sort::other || here == Sort::other) return false;
  if (before == Sort::capital && here == Sort::capital) return after == Sort::small;
  if (before == Sort::capital && here == Sort::small) return false;
  return before != here;
}

}  // namespace

std::string snake_case(std::string_view text) {
  text = trim(text);
  std::string snake;
  for (size_t i = 0; i < text.size(); ++i) {
    const Sort here = sort_of(text[i]);
    const Sort before = i > 0 ? sort_of(text[i - 1]) : Sort::other;
    const Sort after = i + 1 < text.size() ? sort_of(text[i + 1]) : Sort::other;
    if (begins_word(before, here, after)) snake += '_';
    if (std::string_view(" _-.").contains(text[i])) {
      snake += '_';
    } else {
      snake += here == Sort::capital ? static_cast<char>(text[i] - 'A' + 'a') : text[i];
    }
  }
  return snake;
}

std::string camel_case(std::string_view text) {
  text = trim(text);
  std::string camel;
  bool begins = true;
  bool was_capital = false;
  while (!text.empty()) {
    const char32_t c = next_code_point(text);
    if (is_digit(c)) {
      append_utf8(camel, c);
      begins = true;
    } else if (!is_letter(c)) {
      begins = c == '_' || c == ' ' || c == '-' || c == '.';
    } else {
      const bool is_capital = to_lower(c) != c;
      append_utf8(camel, begins ? to_upper(c) : is_capital && was_capital ? to_lower(c) : c);
      begins = false;
      was_capital = is_capital;
      continue;
    }
    was_capital = false;
  }
  return camel;
}

}  // namespace alloy::ottl
