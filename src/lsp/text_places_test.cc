#include "lsp/text_places.h"

#include <doctest/doctest.h>

namespace alloy::lsp {

TEST_CASE("places count in the units that were agreed on, both ways") {
  const std::string_view text = "a\u00e9\U0001F600b\nx\r\ny\rz";
  const TextPlaces places(text);
  const auto check = [&](std::string_view what, Place utf16, Place utf8) {
    const size_t offset = text.find(what);
    CHECK(places.place_of(text, offset, PositionEncoding::utf16) == utf16);
    CHECK(places.place_of(text, offset, PositionEncoding::utf8) == utf8);
    CHECK(places.offset_of(text, utf16, PositionEncoding::utf16) == offset);
    CHECK(places.offset_of(text, utf8, PositionEncoding::utf8) == offset);
  };
  check("a", {0, 0}, {0, 0});
  check("\U0001F600", {0, 2}, {0, 3});
  check("b", {0, 4}, {0, 7});
  check("x", {1, 0}, {1, 0});
  check("y", {2, 0}, {2, 0});
  check("z", {3, 0}, {3, 0});
}

TEST_CASE("a place that is none is the nearest one before it") {
  const std::string_view text = "\U0001F600b\nx";
  const TextPlaces places(text);
  const auto offset = [&](uint32_t line, uint32_t character) {
    return places.offset_of(text, {line, character}, PositionEncoding::utf16);
  };
  CHECK(offset(0, 1) == 0);
  CHECK(offset(0, 99) == 5);
  CHECK(offset(1, 99) == 7);
  CHECK(offset(99, 0) == 7);
}

TEST_CASE("places in long lines are counted like those in short ones") {
  std::string line;
  for (int i = 0; i < 400; ++i) line += "a\U0001F600";
  const std::string text = line + "\r\n" + line;
  const TextPlaces places(text);
  for (const uint32_t number : {0U, 1U}) {
    for (uint32_t i = 0; i <= 400; ++i) {
      const size_t offset = number * (line.size() + 2) + size_t{5} * i;
      CHECK(places.place_of(text, offset, PositionEncoding::utf16) == Place{number, 3 * i});
    }
  }
}

}  // namespace alloy::lsp
