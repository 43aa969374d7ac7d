#include "values/stdlib/large_json.h"

#include <malloc.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/system/is_sanitized.h"
#include "values/evaluation_test.h"
#include "values/stdlib/json_decode.h"

namespace alloy::stdlib {
namespace {

std::string targets_text(int count) {
  std::string text = "[";
  for (int i = 0; i < count; ++i) {
    text += fmt::format(
        R"({}{{"targets": ["10.0.{}.{}:9100"], "labels": {{"a[": "\"]}},", "n": {}, "e": [ ]}}}})",
        i == 0 ? " " : " ,\n", i / 256, i % 256, i);
  }
  return text + "\n]";
}

}  // namespace

TEST_CASE("a large JSON text means the same as a small one") {
  const std::string targets = targets_text(2000);
  REQUIRE(targets.size() > large_json_size);
  std::string numbers = "[0";
  while (numbers.size() < large_json_size) numbers += ", 1, null, \"x\"";
  numbers += "]";
  const std::string object =
      fmt::format(R"( {{"b\n" :{}, "a": {{"deep": [{}]}}, "n": {}, "c": "\u00e9", "c": 2}} )",
                  targets, targets, numbers);
  for (const std::string& text : {targets, numbers, object, "[" + targets + "]"}) {
    const auto value = decode_json(text);
    REQUIRE(value);
    CHECK(shown(*value) == shown(read_plain_json(text)));
    CHECK(equal(*value, read_plain_json(text)));
    CHECK(equal(*value, *decode_json(text)));
  }
  CHECK(decode_json(targets + "]").error().message() ==
        "invalid character ']' after top-level value");
}

// The C library doesn't count the memory of a sanitizer.
TEST_CASE("a large JSON text takes little more memory as a value" * doctest::skip(is_sanitized)) {
  const std::string text = targets_text(100'000);
  const size_t before = ::mallinfo2().uordblks + ::mallinfo2().hblkhd;
  const auto value = decode_json(text);
  REQUIRE(value);
  const size_t used = ::mallinfo2().uordblks + ::mallinfo2().hblkhd - before;
  CHECK(used < 2 * text.size());
}

}  // namespace alloy::stdlib
