#include "lsp/text_places.h"

#include <algorithm>

#include "base/text.h"

namespace alloy::lsp {
namespace {

// Removes the first character from the text and returns its length in units of the encoding.
uint32_t take_character(std::string_view& text, PositionEncoding encoding) {
  const size_t before = text.size();
  const char32_t character = next_code_point(text);
  if (encoding == PositionEncoding::utf8) return static_cast<uint32_t>(before - text.size());
  return character > 0xFFFF ? 2 : 1;
}

}  // namespace

TextPlaces::TextPlaces(std::string_view text) : line_starts_{0} {
  for (size_t at = text.find_first_of("\r\n"); at != std::string_view::npos;
       at = text.find_first_of("\r\n", at)) {
    at += text.substr(at).starts_with("\r\n") ? 2 : 1;
    line_starts_.push_back(static_cast<uint32_t>(at));
  }
  constexpr size_t mark_distance = 256;
  for (size_t line = 0; line < line_starts_.size(); ++line) {
    const size_t end = line + 1 < line_starts_.size() ? line_starts_[line + 1] : text.size();
    std::string_view rest = text.substr(line_starts_[line], end - line_starts_[line]);
    for (uint32_t units = 0; rest.size() > 2 * mark_distance;) {
      for (const size_t left = rest.size() - mark_distance; rest.size() > left;)
        units += take_character(rest, PositionEncoding::utf16);
      marks_.push_back({static_cast<uint32_t>(end - rest.size()), units});
    }
  }
}

Place TextPlaces::place_of(std::string_view text, size_t offset, PositionEncoding encoding) const {
  offset = std::min(offset, text.size());
  const auto next = std::ranges::upper_bound(line_starts_, offset);
  const auto line = static_cast<uint32_t>(next - line_starts_.begin() - 1);
  const uint32_t start = line_starts_[line];
  if (encoding == PositionEncoding::utf8) return {line, static_cast<uint32_t>(offset - start)};
  Mark mark = *std::prev(std::ranges::upper_bound(marks_, offset, {}, &Mark::offset));
  if (mark.offset < start) mark = {start, 0};
  std::string_view before = text.substr(mark.offset, offset - mark.offset);
  Place place{line, mark.utf16_units};
  while (!before.empty()) place.character += take_character(before, encoding);
  return place;
}

size_t TextPlaces::offset_of(std::string_view text, Place place, PositionEncoding encoding) const {
  if (place.line >= line_starts_.size()) return text.size();
  const uint32_t start = line_starts_[place.line];
  std::string_view line = text.substr(start);
  line = line.substr(0, line.find_first_of("\r\n"));
  const size_t size = line.size();
  uint32_t units = 0;
  while (!line.empty() && units < place.character) {
    std::string_view behind = line;
    units += take_character(behind, encoding);
    if (units > place.character) break;
    line = behind;
  }
  return start + size - line.size();
}

}  // namespace alloy::lsp
