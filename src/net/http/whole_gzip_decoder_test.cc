#include "net/http/whole_gzip_decoder.h"

#include <random>

#include <doctest/doctest.h>

#include "net/http/body_codec.h"

namespace alloy::net {
namespace {

// Returns the content, or the error.
std::string inflate_with(ContentDecoder& decoder, std::string_view packed, size_t size_max) {
  std::string content;
  BodySink sink(content, size_max);
  for (constexpr size_t step = 1000; !packed.empty();) {
    if (const auto decoded = decoder.decode(packed.substr(0, step), sink); !decoded)
      return decoded.error().message();
    packed.remove_prefix(std::min(step, packed.size()));
  }
  const auto finished = decoder.finish();
  return finished ? content : finished.error().message();
}

std::string inflate_whole(std::string_view packed, size_t size_max = 0) {
  return inflate_with(*make_whole_gzip_decoder(), packed, size_max);
}

std::string gzip_of(const std::string& text) { return pack_body("gzip", text, 1).value(); }

std::string random_letters(size_t size) {
  std::mt19937 random(1);
  std::string text(size, ' ');
  for (char& letter : text) letter = static_cast<char>('!' + random() % 90);
  return text;
}

}  // namespace

TEST_CASE("a whole gzip body is decoded, whatever its size and its number of members") {
  for (const size_t size : {0, 1, 100'000, 6'000'000}) {
    CAPTURE(size);
    const std::string text = random_letters(size);
    const std::string packed = gzip_of(text);
    CHECK((inflate_whole(packed) == text));
    CHECK((inflate_whole(packed + packed) == text + text));
  }
}

TEST_CASE("a whole gzip body is held to the limit") {
  const std::string packed = gzip_of(std::string(50'000, 'a'));
  CHECK(inflate_whole(packed, 50'000).size() == 50'000);
  CHECK(inflate_whole(packed, 49'999) == "body size limit exceeded");
}

TEST_CASE("a damaged gzip body gives the same result as a whole and as a stream") {
  const std::string packed = gzip_of(random_letters(60) + std::string(200, 'a'));
  const auto check_alike = [](const std::string& damaged) {
    CHECK(inflate_whole(damaged) == inflate_with(*make_gzip_decoder(), damaged, 0));
  };
  for (size_t at = 0; at < packed.size(); ++at) {
    CAPTURE(at);
    check_alike(packed.substr(0, at));
    std::string changed = packed;
    changed[at] ^= 0x40;
    check_alike(changed);
  }
  check_alike(packed + "more");
}

}  // namespace alloy::net
