#include "text/toml.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

TEST_CASE("TOML has texts of four kinds, arrays over several lines, and tables") {
  const auto table = parse_toml(R"(
a.b = "x\ty" # c
list = [ 'l\1', """two
lines""", 3, true,
]
[t."q r"]
n = 1_000.5
[[t.list]]
[[t.list]]
x = '''it's'''
y = { a = "1", b.c = [2] }
)");
  REQUIRE(table);
  CHECK(*table->at("a").table()->at("b").text() == "x\ty");
  CHECK(table->at("list").array()->size() == 4);
  CHECK(*(*table->at("list").array())[1].text() == "two\nlines");
  CHECK(*table->at("t").table()->at("q r").table()->at("n").number() == 1000.5);
  CHECK(*(*table->at("t").table()->at("list").array())[1].table()->at("x").text() == "it's");
  const TomlTable& inner = *(*table->at("t").table()->at("list").array())[1].table();
  CHECK(*inner.at("y").table()->at("a").text() == "1");
  CHECK(inner.at("y").table()->at("b").table()->at("c").array()->size() == 1);
  for (const char* text : {"a", "a = {b", "a = {b = 1, b = 2}", "a =", "a = 1 2", "a = \"x", "[a",
                           "a = 1\na = 2", "a = [1"}) {
    CAPTURE(text);
    CHECK(!parse_toml(text));
  }
}

TEST_CASE("TOML refuses a key of so many parts that its tables would overflow the stack") {
  std::string key = "a";
  for (int i = 0; i < 200'000; ++i) key += ".b";
  CHECK_FALSE(parse_toml(key + " = 1"));
  CHECK_FALSE(parse_toml("[" + key + "]"));
}

}  // namespace
}  // namespace alloy
