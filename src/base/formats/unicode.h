// Classes of Unicode code points, of the same Unicode version as Grafana Alloy's.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// A letter of any script (category L).
bool is_letter(char32_t code_point);
// A decimal digit of any script (category Nd).
bool is_digit(char32_t code_point);
// Tells whether quoting keeps the code point: a letter, mark, number, punctuation, symbol or space
// (U+0020).
bool is_printable(char32_t code_point);

// The text with U+FFFD for each byte that is not part of valid UTF-8, as Go reads it from JSON.
std::string valid_utf8(std::string_view text);

}  // namespace alloy
