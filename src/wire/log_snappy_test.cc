#include "wire/log_snappy.h"

#include <random>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <snappy.h>

namespace alloy::wire {
namespace {

// Has the library read the block, and returns its size. Text and room have memory of exactly their
// size, so that a sanitizer sees any step beyond it.
size_t check_log_block(std::string_view text) {
  const std::vector<char> exact(text.begin(), text.end());
  std::vector<char> room(compressed_logs_bytes_max(text.size()));
  const std::string_view block = compress_logs({exact.data(), exact.size()}, room);
  std::string read;
  REQUIRE(snappy::Uncompress(block.data(), block.size(), &read));
  REQUIRE((read == text));
  return block.size();
}

std::string random_bytes(std::mt19937& random, size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

}  // namespace

TEST_CASE("texts of each size are compressed, whether they repeat or not") {
  std::mt19937 random(1);
  for (size_t size = 0; size < 400; ++size) {
    CHECK(check_log_block(std::string(size, 'x')) < 80);
    CHECK(check_log_block(random_bytes(random, size)) <= size + 5);
  }
  check_log_block(random_bytes(random, 70'000));  // The length of this literal takes three bytes.
}

TEST_CASE("repeats of any length and distance are compressed") {
  std::mt19937 random(2);
  for (int round = 0; round < 40; ++round) {
    std::string text = random_bytes(random, 1 + random() % 20);
    const size_t size = random() % 150'000;
    while (text.size() < size) {
      const size_t distance = 1 + random() % std::min(text.size(), size_t{2} << random() % 18);
      for (size_t left = random() % (2 << random() % 8); left > 0; --left)
        text += text[text.size() - distance];
      text += random_bytes(random, random() % (1 << random() % 10));
    }
    check_log_block(text);
  }
}

TEST_CASE("a repeat at the greatest distance of a copy is one, and beyond it it is none") {
  std::mt19937 random(3);
  const std::string piece = random_bytes(random, 60);
  const auto size_at = [&](size_t distance) {
    return check_log_block(piece + std::string(distance - piece.size(), '-') + piece +
                           std::string(100, '+'));
  };
  CHECK(size_at(65'535) + 30 < size_at(65'536));
  CHECK(size_at(65'535) + 30 < size_at(65'537));
}

TEST_CASE("log lines take about as many bytes as with the library") {
  std::mt19937 random(4);
  constexpr std::string_view messages[] = {"order accepted", "cache miss, falling back to origin",
                                           "connection to the database was closed"};
  std::string text;
  for (int i = 0; i < 3000; ++i) {
    const auto number = [&](uint32_t end) { return random() % end; };
    text += fmt::format("ts=2026-01-02T03:04:{:02}.{:06}Z level=info ", i / 100, number(1'000'000));
    text += fmt::format("msg=\"{}\" ", messages[number(3)]);
    text += fmt::format("path=/api/v1/orders/{} status=200 ", number(100'000));
    text += fmt::format("duration={}ms\n", number(900));
  }
  std::string of_library;
  snappy::Compress(text.data(), text.size(), &of_library);
  CHECK(check_log_block(text) < of_library.size() * 11 / 10);
}

}  // namespace alloy::wire
