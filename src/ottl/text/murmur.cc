#include "ottl/text/murmur.h"

#include <bit>
#include <cstring>

namespace alloy::ottl {
namespace {

// Reads `size` bytes as a little-endian number.
uint64_t little_endian(const char* bytes, size_t size) {
  uint64_t value = 0;
  for (size_t i = 0; i < size; ++i) {
    value |= uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  }
  return value;
}

uint32_t scramble(uint32_t word) { return std::rotl(word * 0xcc9e2d51U, 15) * 0x1b873593U; }

constexpr uint64_t first_factor = 0x87c37b91114253d5U;
constexpr uint64_t second_factor = 0x4cf5ad432745937fU;
uint64_t scramble_first(uint64_t word) {
  return std::rotl(word * first_factor, 31) * second_factor;
}
uint64_t scramble_second(uint64_t word) {
  return std::rotl(word * second_factor, 33) * first_factor;
}

uint64_t finish(uint64_t hash) {
  hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccdU;
  hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53U;
  return hash ^ (hash >> 33);
}

}  // namespace

uint32_t murmur3(std::string_view text) {
  uint32_t hash = 0;
  size_t at = 0;
  for (; at + 4 <= text.size(); at += 4) {
    hash ^= scramble(static_cast<uint32_t>(little_endian(text.data() + at, 4)));
    hash = std::rotl(hash, 13) * 5 + 0xe6546b64U;
  }
  hash ^= scramble(static_cast<uint32_t>(little_endian(text.data() + at, text.size() - at)));
  hash ^= static_cast<uint32_t>(text.size());
  hash = (hash ^ (hash >> 16)) * 0x85ebca6bU;
  hash = (hash ^ (hash >> 13)) * 0xc2b2ae35U;
  return hash ^ (hash >> 16);
}

std::pair<uint64_t, uint64_t> murmur3_128(std::string_view text) {
  uint64_t first = 0;
  uint64_t second = 0;
  size_t at = 0;
  for (; at + 16 <= text.size(); at += 16) {
    first ^= scramble_first(little_endian(text.data() + at, 8));
    first = (std::rotl(first, 27) + second) * 5 + 0x52dce729U;
    second ^= scramble_second(little_endian(text.data() + at + 8, 8));
    second = (std::rotl(second, 31) + first) * 5 + 0x38495ab5U;
  }
  const size_t rest = text.size() - at;
  if (rest > 8) second ^= scramble_second(little_endian(text.data() + at + 8, rest - 8));
  first ^= scramble_first(little_endian(text.data() + at, rest < 8 ? rest : 8));
  first ^= text.size();
  second ^= text.size();
  first += second;
  second += first;
  first = finish(first);
  second = finish(second);
  first += second;
  second += first;
  return {first, second};
}

}  // namespace alloy::ottl
