#include "text/patterns/path_part.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("texts that would leave their place in a path are not harmless") {
  for (const char* text : {"", "a", "a/b", "a..b", "...", ".hidden/x."})
    CHECK_MESSAGE(is_harmless_in_path(text), text);
  for (const char* text : {".", "..", "../a", "a/..", "a/../b", "a/./b"})
    CHECK_MESSAGE(!is_harmless_in_path(text), text);
  CHECK_FALSE(is_harmless_in_path(std::string_view("a\0b", 3)));
}

}  // namespace alloy
