#include "signals/otlp/any_value.h"

#include <random>

#include <doctest/doctest.h>

#include "signals/otlp/byte_writer.h"

namespace alloy::otlp {

TEST_CASE("a short attribute is encoded like any other") {
  std::mt19937_64 random(1);
  const std::string letters(140, 'x');
  const auto some_text = [&] { return std::string_view(letters).substr(random() % 141); };
  for (int i = 0; i < 20'000; ++i) {
    const auto bits = static_cast<int64_t>(random());
    const int64_t number = bits >> random() % 64;
    const AnyValue values[] = {{},
                               AnyValue::text(some_text()),
                               AnyValue::bytes(some_text()),
                               AnyValue::boolean(true),
                               AnyValue::integer(number),
                               AnyValue::real(static_cast<double>(number) / 8)};
    const KeyValue pair{some_text(), values[random() % std::size(values)]};
    std::string general;
    encode_key_value(pair, general);
    std::string wanted;
    ByteWriter(wanted).bytes_field(6, general);
    std::string encoded;
    {
      ByteWriter out(encoded);
      encode_key_value_field(6, pair, out);
    }
    REQUIRE(encoded == wanted);
  }
}

TEST_CASE("maps of any size are equal if they have the same pairs in any order") {
  Scratch scratch;
  for (const int size : {3, 100'000}) {
    const AnyValue rising = AnyValue::map(scratch);
    const AnyValue falling = AnyValue::map(scratch);
    const auto pair = [&](int number) {
      return KeyValue{scratch.keep(std::string_view(std::to_string(number))),
                      AnyValue::integer(number)};
    };
    for (int i = 0; i < size; ++i) {
      rising.as_map().push_back(scratch, pair(i));
      falling.as_map().push_back(scratch, pair(size - 1 - i));
    }
    CHECK((rising == falling));
    falling.as_map().back().value = AnyValue::integer(-1);
    CHECK((rising != falling));
    falling.as_map().back() = {"other", AnyValue::integer(0)};
    CHECK((rising != falling));
  }
}

}  // namespace alloy::otlp
