// Places in a text as editors count them: lines, and in a line units of UTF-16 or UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace alloy::lsp {

// The unit of positions in a line, on which client and server agree at the start.
enum class PositionEncoding : uint8_t { utf16, utf8 };

// A position in a text. Line and character count from 0.
struct Place {
  uint32_t line = 0;
  uint32_t character = 0;

  bool operator==(const Place&) const = default;
};

// A range of bytes in a text; `end` is exclusive.
struct Extent {
  uint32_t begin = 0;
  uint32_t end = 0;

  uint32_t size() const { return end - begin; }
  bool is_empty() const { return end == begin; }
  // Tells whether a cursor at the offset is inside the range or at its edge.
  bool touches(size_t offset) const { return begin <= offset && offset <= end; }
  std::string_view of(std::string_view text) const { return text.substr(begin, size()); }

  bool operator==(const Extent&) const = default;
};

// The starts of the lines in a text. Each call gets the text again, and it must be the same.
class TextPlaces {
 public:
  explicit TextPlaces(std::string_view text);

  Place place_of(std::string_view text, size_t offset, PositionEncoding encoding) const;
  // A place beyond the end of its line, or of the text, is that end; one within a character is the
  // character's start.
  size_t offset_of(std::string_view text, Place place, PositionEncoding encoding) const;

 private:
  // A long line can have many names, and counting from its start for each would be quadratic.
  struct Mark {
    uint32_t offset = 0;
    uint32_t utf16_units = 0;  // Counted from the start of the line.
  };

  std::vector<uint32_t> line_starts_;
  std::vector<Mark> marks_ = {Mark{0, 0}};
};

}  // namespace alloy::lsp
