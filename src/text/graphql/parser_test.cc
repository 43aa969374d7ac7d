#include "text/graphql/parser.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::graphql {
namespace {

// "line:column: message" of the error; empty if there is none.
std::string error_in(std::string_view text) {
  const auto document = parse_document(text);
  if (document) return "";
  const QueryError& error = document.error();
  return fmt::format("{}:{}: {}", error.place.line, error.place.column, error.message);
}

std::string repeated(std::string_view text, size_t times) {
  std::string out;
  for (size_t i = 0; i < times; ++i) out += text;
  return out;
}

TEST_CASE("a GraphQL document is read with aliases, arguments, directives and fragments") {
  const auto document = parse_document(R"(
    query Q($id: ID! = "x", $list: [Int!]) @a {
      one: component(id: $id, more: [1, {a: -2.5e3, b: null}, RED, true]) @skip(if: false) { ...F }
      ... on Query @include(if: true) { alloy { version } }
      ... { id }
    }
    fragment F on Component { id }  # the end)");
  REQUIRE(document.has_value());
  REQUIRE(document->operations.size() == 1);
  const Operation& operation = document->operations[0];
  CHECK(operation.name == "Q");
  REQUIRE(operation.variables.size() == 2);
  CHECK(operation.variables[0].type.text() == "ID!");
  CHECK(operation.variables[0].default_value->raw == "x");
  CHECK(operation.variables[1].type.text() == "[Int!]");
  REQUIRE(operation.selections.size() == 3);
  const Selection& field = operation.selections[0];
  CHECK(field.alias == "one");
  CHECK(field.name == "component");
  CHECK(field.place.line == 3);
  CHECK(field.place.column == 7);
  CHECK(field.arguments[0].value.text() == "$id");
  CHECK(field.arguments[1].value.text() == "[1,{a:-2.5e3,b:null},RED,true]");
  CHECK(field.directives[0].name == "skip");
  CHECK(field.selections[0].kind == Selection::Kind::fragment_spread);
  CHECK(operation.selections[1].type_condition == "Query");
  CHECK(operation.selections[2].type_condition.empty());
  CHECK(document->find_fragment("F") != nullptr);
  CHECK(document->find_fragment("G") == nullptr);
}

TEST_CASE("texts in GraphQL know escapes, and blocks lose their indentation") {
  const auto text_of = [](std::string_view literal) {
    const auto document = parse_document(fmt::format("{{ a(b: {}) }}", literal));
    REQUIRE(document.has_value());
    return document->operations[0].selections[0].arguments[0].value.raw;
  };
  CHECK(text_of(R"("a\"\\\n\u00e9\u00E9é")") ==
        "a\"\\\néé"
        "é");
  CHECK(text_of("\"\"\"\n    one\n      two \\\"\"\"\n\n  \"\"\"") == "one\n  two \"\"\"");
  CHECK(text_of(R"("")").empty());
  CHECK(text_of(R"("""""")").empty());
}

TEST_CASE("a mistake in a GraphQL document is told with its place") {
  CHECK(error_in("{ alloy { ") == "1:11: Expected Name, found <EOF>");
  CHECK(error_in("{ é") == "1:3: Cannot parse the unexpected character \"é\".");
  CHECK(error_in("{ a(b: \"é\") ) }") == "1:13: Expected Name, found )");
  CHECK(error_in("hello") == "1:1: Unexpected Name \"hello\"");
  CHECK(error_in("{ a\n}\n}") == "3:1: Unexpected }");
  CHECK(error_in("{ }") == "1:3: expected at least one definition, found }");
  CHECK(error_in("{ a() }") == "1:5: expected at least one definition, found )");
  CHECK(error_in("query q") == "1:8: Expected {, found <EOF>");
  CHECK(error_in("fragment f of T { a }") == "1:12: Expected \"on\", found Name \"of\"");
  CHECK(error_in("fragment on on T { a }") == "1:10: Unexpected Name \"on\"");
  CHECK(error_in("query($a: Int = $b) { a }") == "1:17: Unexpected $");
  CHECK(error_in("{ a(b: 'x') }") == "1:8: Texts stand in double quotes, not in single ones.");
  CHECK(error_in("{ a(b: \"x) }\n") == "1:13: Unterminated string.");
  CHECK(error_in("{ a(b: \"\\q\") }") == "1:10: Invalid character escape sequence: \\q.");
  CHECK(error_in("{ a(b: 01) }") == "1:9: Invalid number, unexpected digit after 0: \"1\".");
  CHECK(error_in("{ a(b: 1.) }") == "1:10: Invalid number, expected digit but got: \")\".");
}

TEST_CASE("a GraphQL document has limits") {
  CHECK(error_in(repeated("{a", nesting_max) + repeated("}", nesting_max)).empty());
  CHECK(error_in(repeated("{a", 100'000)) == "1:129: the query is nested more than 64 levels deep");
  CHECK(error_in("{a(b:" + repeated("[", 100'000)).ends_with("more than 64 levels deep"));
  CHECK(error_in("query($a:" + repeated("[", 100'000)).ends_with("more than 64 levels deep"));
  CHECK(error_in("{" + repeated("a ", selections_max) + "}").empty());
  CHECK(error_in("{" + repeated("a ", selections_max + 1) + "}") ==
        "1:10002: the query has more than 5000 fields");
  CHECK(error_in(repeated(" ", document_bytes_max + 1)) ==
        "1:1: the query has 262145 bytes, and 262144 at most are allowed");
}

TEST_CASE("a GraphQL type stands alone") {
  CHECK(parse_type("[[ID!]]!")->text() == "[[ID!]]!");
  CHECK(parse_type("[ID!]")->innermost() == "ID");
  CHECK_FALSE(parse_type("ID x").has_value());
  CHECK_FALSE(parse_type("").has_value());
}

}  // namespace
}  // namespace alloy::graphql
