#include "services/pages/shortened_json.h"

#include <doctest/doctest.h>

namespace alloy::pages {
namespace {

std::string shortened_json(LazyJson json, size_t items_max) {
  std::string whole;
  ShortenedJson shortened(std::move(json), items_max);
  while (const auto piece = shortened.take_piece()) whole += *piece;
  return whole;
}

}  // namespace

TEST_CASE("long lists are cut at every depth, and say how much is missing") {
  CHECK(shortened_json("[1,2,3]", 3) == "[1,2,3]");
  CHECK(shortened_json("[1,2,3]", 2) == R"([1,2,{"left_out":1}])");
  CHECK(shortened_json(R"([[1,2,3],"a,]\",",{"b":[4,5,6,7]},8,[9,10,11]])", 3) ==
        R"([[1,2,3],"a,]\",",{"b":[4,5,6,{"left_out":1}]},{"left_out":2}])");
  CHECK(shortened_json(R"({"a":1,"b":2,"c":3})", 1) == R"({"a":1,"b":2,"c":3})");
  CHECK(shortened_json("[]", 1) == "[]");
}

}  // namespace alloy::pages
