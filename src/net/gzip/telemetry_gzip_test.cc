#include "net/gzip/telemetry_gzip.h"

#include <libdeflate.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "net/grpc/compression.h"

namespace alloy::net {
namespace {

// The same for each seed, and without any order in it.
std::string random_text(size_t size, uint32_t seed, uint32_t symbols) {
  std::string text;
  for (; text.size() < size; seed = seed * 1'664'525 + 1'013'904'223)
    text += static_cast<char>((seed >> 16) % symbols);
  return text;
}

// Spans look like this: mostly the same, with other numbers each time.
std::string span_like_text(size_t count) {
  std::string text;
  for (uint32_t i = 0; i < count; ++i) {
    text += random_text(8, i * 7919 + 1, 256);
    text += fmt::format(
        "http.request.method\x12\x05\n\x03GEThttp.route\x12/api/v1/{0}/{{id}}url.path/api/v1/{0}/"
        "{1}"
        "server.address{0}.prod.svc.cluster.localhttp.response.status_code\x18\xc8\x01",
        std::string_view("orderscartspaymentsusers").substr(i % 5 * 4, 6), i * 7919 % 100'000);
  }
  return text;
}

std::string unzip(std::string_view packed, size_t size_max) {
  return grpc::decompress(packed, grpc::Compression::gzip, size_max).value_or("broken");
}

TEST_CASE("text comes back from gzip, whatever is in it") {
  for (const size_t size : {0, 1, 31, 37, 38, 300, 70'000, 300'000}) {
    for (const uint32_t symbols : {1, 2, 40, 256}) {
      CAPTURE(size);
      CAPTURE(symbols);
      const std::string text = random_text(size, static_cast<uint32_t>(size) + symbols, symbols);
      CHECK(unzip(gzip_telemetry(text), std::max<size_t>(size, 1)) == text);
    }
  }
  const std::string spans = span_like_text(5000);
  CHECK(unzip(gzip_telemetry(spans), spans.size()) == spans);
}

// Cuts a text into pieces of different sizes.
Pieces in_pieces(std::string_view text, size_t size_max) {
  Pieces pieces;
  for (size_t size = 1; !text.empty(); size = size * 7 % size_max + 1) {
    pieces.add(text.substr(0, size));
    text.remove_prefix(std::min(size, text.size()));
  }
  return pieces;
}

TEST_CASE("a text in pieces is compressed as one, however long it is") {
  const std::string spans = span_like_text(20'000);
  REQUIRE(spans.size() > 3'000'000);
  const std::string packed = gzip_telemetry(in_pieces(spans, 100'003));
  CHECK(unzip(packed, spans.size()) == spans);
  CHECK(packed.size() < gzip_telemetry(spans).size() * 101 / 100);
  // Blocks that stay as they are go back to bytes of a part that was left behind.
  for (const uint32_t symbols : {2, 256}) {
    const std::string text = random_text(2'000'000, symbols, symbols);
    CHECK(unzip(gzip_telemetry(in_pieces(text, 70'001)), text.size()) == text);
  }
}

TEST_CASE("a text in pieces may end at the end of the compressor's buffer, or next to it") {
  const std::string spans = span_like_text(2000);
  constexpr size_t buffer_bytes = 256 << 10;
  REQUIRE(spans.size() > buffer_bytes + 40);
  for (const size_t size : {buffer_bytes - 1, buffer_bytes, buffer_bytes + 1, buffer_bytes + 40}) {
    const std::string_view text(spans.data(), size);
    CHECK(unzip(gzip_telemetry(in_pieces(text, 1009)), size) == text);
  }
}

TEST_CASE("repeats of every size are found, near and as far away as is permitted") {
  for (const size_t distance : {400, 4097, 32'768}) {
    std::string text = random_text(distance, 1, 256);
    for (uint32_t size = 5; size < 300; ++size) {
      text += text.substr(text.size() - distance, size);
      text += random_text(1, size * 7919, 256);
    }
    CAPTURE(distance);
    const std::string packed = gzip_telemetry(text);
    CHECK(unzip(packed, text.size()) == text);
    CHECK(packed.size() < distance + (text.size() - distance) / 2);
  }
}

TEST_CASE("what can't be compressed hardly grows") {
  const std::string text = random_text(200'000, 1, 256);
  CHECK(gzip_telemetry(text).size() < text.size() + 100);
}

TEST_CASE("spans take fewer bytes than with the fast level of a general compressor") {
  const std::string spans = span_like_text(5000);
  const std::unique_ptr<libdeflate_compressor, decltype(&libdeflate_free_compressor)> general(
      libdeflate_alloc_compressor(1), libdeflate_free_compressor);
  std::string packed(spans.size(), ' ');
  packed.resize(libdeflate_gzip_compress(general.get(), spans.data(), spans.size(), packed.data(),
                                         packed.size()));
  CHECK(gzip_telemetry(spans).size() < packed.size());
}

}  // namespace
}  // namespace alloy::net
