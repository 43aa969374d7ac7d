// Classes and case of ASCII characters. Unlike <cctype>, these don't depend on the locale, take
// any `char`, and leave all other bytes alone. base/formats/unicode.h has the same for code points.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace alloy::ascii {

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
constexpr bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
constexpr bool is_letter(char c) { return is_lower(c) || is_upper(c); }
constexpr bool is_letter_or_digit(char c) { return is_letter(c) || is_digit(c); }
// Tells whether the character is a space or one of \t \n \v \f \r.
constexpr bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

// Tells whether the text consists of one or more digits.
constexpr bool is_digits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, is_digit);
}

constexpr char to_lower(char c) { return is_upper(c) ? static_cast<char>(c + ('a' - 'A')) : c; }
constexpr char to_upper(char c) { return is_lower(c) ? static_cast<char>(c - ('a' - 'A')) : c; }

inline std::string lower(std::string_view text) {
  std::string changed(text);
  for (char& c : changed) c = to_lower(c);
  return changed;
}

inline std::string upper(std::string_view text) {
  std::string changed(text);
  for (char& c : changed) c = to_upper(c);
  return changed;
}

constexpr bool equals_ignoring_case(std::string_view left, std::string_view right) {
  return std::ranges::equal(left, right, [](char l, char r) { return to_lower(l) == to_lower(r); });
}

}  // namespace alloy::ascii
