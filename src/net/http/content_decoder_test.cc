#include "net/http/content_decoder.h"

#include <doctest/doctest.h>

#include "base/memory/memory_limit.h"
#include "net/http/body_codec.h"

namespace alloy::net {

TEST_CASE("zstd with the window of level 22 is decoded") {
  // A frame without a size, with a window of 128 MiB and one raw block (RFC 8878, section 3.1.1).
  using std::string_view_literals::operator""sv;
  constexpr std::string_view frame = "\x28\xb5\x2f\xfd\x00\x88\x29\x00\x00hello"sv;
  CHECK(unpack_body("zstd", frame, 100).value_or("refused") == "hello");
  std::string body;
  BodySink sink(body, 100);
  CHECK(make_zstd_decoder()->decode(frame, sink));
  CHECK(body == "hello");
}

TEST_CASE("a body is never copied once it has half the size of its limit") {
  constexpr size_t size_max = 10 << 20;
  const std::string piece(30'000, 'x');
  std::string body;
  BodySink sink(body, size_max);
  size_t copied_max = 0;
  for (bool is_taken = true; is_taken;) {
    const size_t capacity = body.capacity();
    const size_t size = body.size();
    is_taken = sink.write(piece).has_value();
    if (body.capacity() != capacity) copied_max = size;
  }
  CHECK(body.size() + piece.size() > size_max);
  CHECK(copied_max <= size_max / 2);
}

TEST_CASE("a large body isn't copied once others have taken the memory for it") {
  std::string body;
  BodySink sink(body, 0);
  sink.keep_within(resident_bytes() + (32 << 20));
  body.reserve(2 << 20);
  REQUIRE(sink.write(std::string(body.capacity(), 'x')));
  const std::string other_bodies(resident_bytes() / 10 + (96 << 20), 'x');
  CHECK_FALSE(sink.write("x"));
  CHECK(other_bodies.ends_with('x'));
}

}  // namespace alloy::net
