#include "text/saved_text.h"

#include <algorithm>

#include "base/text.h"

namespace alloy {
namespace {

constexpr char32_t unreadable_character = 0xFFFD;

enum class Utf16Order : unsigned char { little_endian, big_endian };

std::string from_utf16(std::string_view bytes, Utf16Order order) {
  const auto unit_at = [&](size_t at) -> char32_t {
    if (at + 1 >= bytes.size()) return unreadable_character;
    const auto first = static_cast<unsigned char>(bytes[at]);
    const auto second = static_cast<unsigned char>(bytes[at + 1]);
    return order == Utf16Order::big_endian ? first << 8 | second : second << 8 | first;
  };
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += 2) {
    char32_t code = unit_at(at);
    if ((code & 0xFC00) == 0xD800 && (unit_at(at + 2) & 0xFC00) == 0xDC00) {
      at += 2;
      code = 0x10000 + ((code & 0x3FF) << 10) + (unit_at(at) & 0x3FF);
    } else if ((code & 0xF800) == 0xD800) {
      code = unreadable_character;
    }
    append_utf8(text, code);
  }
  return text;
}

// Windows-1252 differs from Unicode only between 0x80 and 0x9F.
char32_t from_windows_1252(unsigned char byte) {
  constexpr std::u16string_view differing =
      u"€\uFFFD‚ƒ„…†‡ˆ‰Š‹Œ\uFFFDŽ\uFFFD"
      u"\uFFFD‘’“”•–—˜™š›œ\uFFFDžŸ";
  static_assert(differing.size() == 0x20);
  return byte < 0xA0 ? differing[byte - 0x80] : byte;
}

// Files that were edited with several programs mix both encodings, so what is UTF-8 stays.
SavedText with_guessed_characters(std::string_view bytes) {
  SavedText saved;
  while (!bytes.empty()) {
    const auto first = static_cast<unsigned char>(bytes.front());
    const size_t before = bytes.size();
    char32_t code = next_code_point(bytes);
    if (first >= 0x80 && before - bytes.size() == 1) {
      code = from_windows_1252(first);
      if (saved.guessed_line == 0) saved.guessed_line = std::ranges::count(saved.text, '\n') + 1;
    }
    append_utf8(saved.text, code);
  }
  return saved;
}

}  // namespace

SavedText decode_saved_text(std::string_view bytes) {
  if (bytes.starts_with("\xFF\xFE"))
    return {from_utf16(bytes.substr(2), Utf16Order::little_endian)};
  if (bytes.starts_with("\xFE\xFF")) return {from_utf16(bytes.substr(2), Utf16Order::big_endian)};
  // Without a mark, UTF-16 shows in the zero of the first character, which is ASCII (RFC 4627).
  if (bytes.size() >= 2 && (bytes[0] == 0) != (bytes[1] == 0))
    return {from_utf16(bytes, bytes[0] == 0 ? Utf16Order::big_endian : Utf16Order::little_endian)};
  if (bytes.starts_with("\xEF\xBB\xBF")) bytes.remove_prefix(3);
  return is_utf8(bytes) ? SavedText{std::string(bytes)} : with_guessed_characters(bytes);
}

}  // namespace alloy
