#include "text/json_document.h"

#include <limits>

#include <doctest/doctest.h>

#include "text/first_json_value.h"

namespace alloy {

TEST_CASE("what is missing or null reads as empty") {
  const auto document = JsonDocument::parse(R"({"a": null, "b": {"c": "x", "n": 5, "t": true}})");
  REQUIRE(document);
  const JsonNode root = document->root();
  CHECK(root["a"].text().empty());
  CHECK(root["a"]["deeper"].elements().empty());
  CHECK(root["z"]["y"].integer() == 0);
  CHECK_FALSE(root["z"].boolean());
  CHECK(root["b"]["c"].text() == "x");
  CHECK(root["b"]["n"].integer() == 5);
  CHECK(root["b"]["n"].scalar_text() == "5");
  CHECK(root["b"]["t"].scalar_text() == "true");
  CHECK(root["b"].members().size() == 3);
  CHECK(root["b"].minified() == R"({"c":"x","n":5,"t":true})");
  CHECK(document->check());
}

TEST_CASE("a wrong type is remembered") {
  const auto document = JsonDocument::parse(R"({"a": [1]})");
  REQUIRE(document);
  CHECK(document->root()["a"].texts() == std::vector<std::string_view>{""});
  CHECK(document->check().error().message() ==
        "unexpected JSON: 1 is a number where a text is expected");
}

TEST_CASE("a byte that is no text does not spoil the rest") {
  const auto document = JsonDocument::parse("{\"a\": \"caf\xe9\"}");
  REQUIRE(document);
  CHECK(document->root()["a"].text() == "caf\ufffd");
}

TEST_CASE("names are found in any letter case") {
  const auto document = JsonDocument::parse(R"({"ResourceId": "x", "a": 1, "A": 2})");
  REQUIRE(document);
  CHECK(document->root()["resourceId"].text() == "x");
  CHECK(document->root()["a"].integer() == 2);
}

TEST_CASE("a number that fits no type spoils nothing but itself") {
  const auto document = JsonDocument::parse(
      R"({"a": "12345678901234567890123 \"1e999", "big": 123456789012345678901,
          "i": [-9223372036854775808],
          "u": 18446744073709551615, "huge": -1e999, "long": 0.1000000000000000055, "z": 0})");
  REQUIRE(document);
  const JsonNode root = document->root();
  CHECK(root["a"].text() == "12345678901234567890123 \"1e999");
  CHECK(root["big"].number() == 123456789012345678901.0);
  CHECK(root["i"].elements()[0].integer() == std::numeric_limits<int64_t>::min());
  CHECK(root["huge"].number() == std::numeric_limits<double>::lowest());
  CHECK(root["long"].number() == 0.1);
  CHECK(document->check());
  CHECK(root["big"].integer() == 0);
  CHECK_FALSE(document->check());
  for (const std::string_view wrong : {"[1e999, 01]", "[1e999, 1.]", "[1e999, -]", "[1e999, 1e]"})
    CHECK_FALSE(JsonDocument::parse(wrong));
}

TEST_CASE("halves of characters do not spoil the rest") {
  const auto document =
      JsonDocument::parse(R"(["a\ud83d", "\ude00b\\", "\ud83d\ude00", "\ud83d\n"])");
  REQUIRE(document);
  const auto texts = document->root().texts();
  CHECK(texts == std::vector<std::string_view>{"a\ufffd", "\ufffdb\\", "\U0001f600", "\ufffd\n"});
  CHECK(JsonDocument::parse(R"(["\ud83d", 1e999])"));
  CHECK_FALSE(JsonDocument::parse(R"(["\x"])"));
}

TEST_CASE("the first value of a text ends where its brackets close") {
  CHECK(first_json_value(R"( {"a": "}\""} x)") == R"( {"a": "}\""})");
  CHECK(first_json_value("[[1], {}]{}") == "[[1], {}]");
  CHECK(first_json_value("[1") == "[1");
}

TEST_CASE("a long text of nothing but tiny values is refused, also without a memory limit") {
  std::string text = "[0";
  while (text.size() < 12'000'000) text += ",0";
  const auto document = JsonDocument::parse(text + "]");
  REQUIRE(!document);
  CHECK(document.error().message().starts_with("the JSON text has more than"));
}

TEST_CASE("a part that is nested too deeply becomes a text, and spoils nothing else") {
  const auto nested = [](size_t levels) {
    return std::string(levels, '[') + R"("]\"")" + std::string(levels, ']');
  };
  const auto document = JsonDocument::parse(R"({"a":)" + nested(9999) + R"(,"b":"kept"})");
  REQUIRE(document);
  CHECK(document->root()["b"].text() == "kept");
  JsonNode inner = document->root()["a"];
  while (inner.is_array()) inner = inner.elements().front();
  CHECK(inner.text() == nested(9000));
  CHECK_FALSE(JsonDocument::parse(nested(20'000)));
  CHECK_FALSE(JsonDocument::parse(std::string(2000, '[') + "\x01" + std::string(2000, ']')));
  CHECK_FALSE(JsonDocument::parse(std::string(2000, '[')));
}

TEST_CASE("what is no JSON is refused") {
  CHECK_FALSE(JsonDocument::parse("[1"));
  CHECK_FALSE(JsonDocument::parse(""));
}

}  // namespace alloy
