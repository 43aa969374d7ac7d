#include "ottl/json_text.h"

#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::ottl {

TEST_CASE("an integer in JSON becomes the same float as with an exponent") {
  std::mt19937_64 random(1);
  Scratch scratch;
  for (int i = 0; i < 10'000; ++i) {
    const std::string_view fronts[] = {"", "-", "00", "-0"};
    std::string text(fronts[random() % 4]);
    const uint64_t bits = random();
    text += std::to_string(bits >> random() % 64);
    REQUIRE(parse_json_text(text, scratch).value() ==
            parse_json_text(text + "e0", scratch).value());
  }
}

TEST_CASE("integers in JSON keep their digits from 2^53 on") {
  using otlp::AnyValue;
  Scratch scratch;
  const auto read = [&](std::string_view text) {
    return parse_json_keeping_digits(text, scratch, KeptIntegers::large).value();
  };
  CHECK(read("9007199254740991") == AnyValue::real(0x1p53 - 1));
  CHECK(read("-9007199254740993") == AnyValue::integer(-9007199254740993));
  CHECK(read("-9223372036854775808") == AnyValue::integer(INT64_MIN));
  CHECK(read("9223372036854775808") == AnyValue::text("9223372036854775808"));
  CHECK(read("9007199254740992.0") == AnyValue::real(0x1p53));
  CHECK(read("-0").to_text() == "0");
}

TEST_CASE("a text in JSON is the same whichever of its characters are escaped") {
  std::mt19937 random(1);
  Scratch scratch;
  for (int i = 0; i < 10'000; ++i) {
    std::string text;
    std::string json = "\"";
    for (size_t left = random() % 50; left > 0; --left) {
      const auto c = static_cast<char>(random() % 128);
      text += c;
      const bool is_escaped = c == '"' || c == '\\' || random() % 32 == 0;
      json += is_escaped ? fmt::format("\\u{:04x}", int{c}) : std::string(1, c);
    }
    REQUIRE(!parse_json_text(json, scratch));
    json += '"';
    REQUIRE(parse_json_text(json, scratch).value() == otlp::AnyValue::text(text));
  }
}

TEST_CASE("an error in JSON names its place") {
  Scratch scratch;
  const auto error = [&](std::string_view text) {
    return parse_json_text(text, scratch).error().message();
  };
  CHECK(error(R"({"a": 1-2})") == "invalid JSON at byte 6: the number is malformed");
  CHECK(error(R"([1,  x])") == "invalid JSON at byte 5: a value is expected");
  CHECK(error(R"({"a" 1})") == "invalid JSON at byte 5: a colon is expected");
  CHECK(error("1 2") == "invalid JSON at byte 2: there is more behind the value");
}

}  // namespace alloy::ottl
