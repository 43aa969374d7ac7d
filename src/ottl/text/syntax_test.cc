#include "ottl/text/syntax.h"

#include <doctest/doctest.h>

namespace alloy::ottl {
namespace {

std::string error_of(std::string_view statement) {
  const auto parsed = parse_statement(statement);
  return parsed ? "" : parsed.error().message();
}

TEST_CASE("ottl: a statement is an editor with arguments and a condition") {
  const auto parsed = parse_statement(
      R"(set(attributes["a"]["b"], Concat(vals=["x", 1 + 2 * 3], "-")) where not (a == 1 or b))");
  REQUIRE(!parsed);  // A path is no condition.
  const auto whole =
      parse_statement(R"(set(attributes["a"]["b"], Concat(["x", 1 + 2 * 3], delimiter="-")))"
                      R"( where not (a == 1 or F()))");
  REQUIRE(whole);
  CHECK(whole->editor.text == "set");
  CHECK(whole->editor.children.size() == 2);
  const Node& call = whole->editor.children[1];
  CHECK(call.names[1] == "delimiter");
  const Node& sum = call.children[0].children[1];
  CHECK(sum.operation == '+');
  CHECK(sum.children[1].operation == '*');
  CHECK(whole->condition.kind == Node::Kind::negation);
  CHECK(whole->condition.children[0].kind == Node::Kind::either);
}

TEST_CASE("ottl: literals are read as Go has them") {
  const auto value = parse_value(R"({"a": [007, 5., .5, 1.5e3, true, nil, 0x00fF, "\u00fc\n"]})");
  REQUIRE(value);
  const std::vector<Node>& list = value->children[0].children;
  CHECK(list[0].integer == 7);
  CHECK(list[1].real == 5);
  CHECK(list[2].real == 0.5);
  CHECK(list[3].real == 1500);
  CHECK(list[4].kind == Node::Kind::boolean);
  CHECK(list[6].text == std::string_view("\0\xff", 2));
  CHECK(list[7].text == "\u00fc\n");
}

TEST_CASE("ottl: mistakes are named with their place") {
  CHECK(error_of("set(attributes[\"a\"], 1") ==
        "statement has invalid syntax: 1:23: unexpected token \"<EOF>\" (expected \")\")");
  CHECK(error_of("set(a,\n b c)").starts_with("statement has invalid syntax: 2:4: "));
  for (const char* statement :
       {"", "attributes[\"a\"]", "set(a, 1,)", "set(a, 1e3)", "set(a, 0x123)", "set(a, 'x')",
        "set(body., 1)", "set(a, 1) where 1", "set(a, 1) where a < 1 < 2", "set(a, b[1 + 1])",
        "set(a, 1) where not not true", "set(a, 1) where true and", "set(a, concat([1], 2))",
        "set(a, 9223372036854775808)", "set(a, (b == 1))", "set(a, \"\\d\")"}) {
    CAPTURE(statement);
    CHECK(!error_of(statement).empty());
  }
}

TEST_CASE("ottl: what is nested too deeply or too long is refused") {
  std::string nested(100'000, '(');
  CHECK(error_of("set(a, " + nested).contains("nested too deeply"));
  std::string sum = "1";
  for (int i = 0; i < 5000; ++i) sum += "+1";
  CHECK(error_of("set(a, " + sum + ")").contains("nested too deeply"));
}

}  // namespace
}  // namespace alloy::ottl
