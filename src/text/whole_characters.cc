#include "text/whole_characters.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "base/formats/unicode.h"

namespace alloy {

std::string with_whole_characters(std::string_view json) {
  const std::string text = valid_utf8(json);
  // Returns the UTF-16 code unit of the \u escape at this offset, or 0.
  const auto unit_at = [&](size_t place) {
    uint32_t unit = 0;
    if (std::string_view(text).substr(std::min(place, text.size())).starts_with("\\u") &&
        place + 6 <= text.size()) {
      std::from_chars(text.data() + place + 2, text.data() + place + 6, unit, 16);
    }
    return unit;
  };
  const auto is_between = [](uint32_t unit, uint32_t first, uint32_t last) {
    return unit >= first && unit <= last;
  };
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size();) {
    const uint32_t unit = text[i] == '\\' ? unit_at(i) : 0;
    size_t size = text[i] == '\\' ? 2 : 1;
    if (is_between(unit, 0xd800, 0xdbff) && is_between(unit_at(i + 6), 0xdc00, 0xdfff)) {
      size = 12;
    } else if (is_between(unit, 0xd800, 0xdfff)) {
      out += "\\ufffd";
      i += 6;
      continue;
    }
    out += text.substr(i, size);
    i += size;
  }
  return out;
}

}  // namespace alloy
