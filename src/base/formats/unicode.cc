#include "base/formats/unicode.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>

#include "base/text.h"

namespace alloy {

namespace {

struct CodePointRange {
  uint32_t first;
  uint32_t last;
};

#include "base/formats/unicode_tables.inc"

bool contains(std::span<const CodePointRange> ranges, char32_t code_point) {
  const auto after = std::ranges::upper_bound(ranges, static_cast<uint32_t>(code_point), {},
                                              &CodePointRange::first);
  return after != ranges.begin() && code_point <= std::prev(after)->last;
}

// Returns the number of ASCII characters that the text begins with, or up to seven fewer.
size_t ascii_length(std::string_view text) {
  constexpr uint64_t high_bits = 0x8080808080808080;
  size_t length = 0;
  for (uint64_t word = 0; length + sizeof word <= text.size(); length += sizeof word) {
    std::memcpy(&word, text.data() + length, sizeof word);
    if ((word & high_bits) != 0) break;
  }
  return length;
}

}  // namespace

bool is_letter(char32_t code_point) {
  if (code_point < 0x80) {
    const char32_t lower = code_point | 0x20;
    return lower >= 'a' && lower <= 'z';
  }
  return contains(letters, code_point);
}

bool is_digit(char32_t code_point) {
  if (code_point < 0x80) return code_point >= '0' && code_point <= '9';
  return contains(digits, code_point);
}

bool is_printable(char32_t code_point) {
  if (code_point < 0x80) return code_point >= ' ' && code_point < 0x7f;
  return contains(printables, code_point);
}

std::string valid_utf8(std::string_view text) {
  constexpr char32_t replacement = 0xFFFD;
  std::string valid;
  valid.reserve(text.size());
  // Nearly all text is valid, so it is copied in pieces from one invalid byte to the next.
  std::string_view piece = text;
  while (true) {
    text.remove_prefix(ascii_length(text));
    if (text.empty()) break;
    const std::string_view before = text;
    // A real U+FFFD in the text takes three bytes, whereas an invalid byte takes one.
    if (next_code_point(text) != replacement || before.size() - text.size() != 1) continue;
    valid.append(piece.data(), before.data());
    append_utf8(valid, replacement);
    piece = text;
  }
  valid += piece;
  return valid;
}

}  // namespace alloy
