// The hash by which a line of a target is recognised in the next scrape.
//
// Every byte of every scrape goes through it. A line has some hundred bytes, for which general
// hashes either need to be set up or take their words one after the other. Here, all products of a
// line are independent of each other, as in the NH family (Black et al., "UMAC", 1999).
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace alloy::prometheus::scrape {

class LineHash {
 public:
  // Lines come from outside, and nobody may be able to make up two with the same hash. So the keys
  // are random, and differ from process to process.
  static const LineHash& of_process();

  [[gnu::always_inline]] uint64_t operator()(std::string_view text) const {
    if (text.size() < step_bytes || text.size() > block_bytes) [[unlikely]]
      return of_unusual(text);
    return of_block(text);
  }

 private:
  static constexpr size_t step_bytes = 16;
  static constexpr size_t block_bytes = 1024;

  LineHash();

  static uint64_t multiply(uint64_t left, uint64_t right) {
    const auto product = static_cast<unsigned __int128>(left) * right;
    return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
  }
  static uint64_t of_step(const char* bytes, const uint64_t* keys) {
    uint64_t words[2];
    std::memcpy(words, bytes, sizeof words);
    return multiply(words[0] ^ keys[0], words[1] ^ keys[1]);
  }
  // The text's size is from `step_bytes` to one block. The last two chunks read may overlap.
  [[gnu::always_inline]] uint64_t of_block(std::string_view text) const {
    const size_t last = text.size() - step_bytes;
    uint64_t sum = text.size() * size_key_ + of_step(text.data() + last, last_keys_.data());
    for (size_t at = 0; at < last; at += step_bytes) {
      sum += of_step(text.data() + at, keys_.data() + at / sizeof(uint64_t));
      asm("" : "+r"(sum));  // Prevents vectorising: SIMD lacks this multiplication.
    }
    return sum;
  }
  uint64_t of_unusual(std::string_view text) const;

  uint64_t size_key_ = 0;
  std::array<uint64_t, 2> last_keys_ = {};
  std::array<uint64_t, block_bytes / sizeof(uint64_t)> keys_ = {};
};

}  // namespace alloy::prometheus::scrape
