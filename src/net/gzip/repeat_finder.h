// Finds repeats of earlier bytes (LZ77 matches) for the compressor.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace alloy::net {

// The limits of Deflate (RFC 1951).
constexpr size_t repeat_distance_max = 32 << 10;
constexpr size_t repeat_bytes_max = 258;

struct Repeat {
  const char* begin = nullptr;
  size_t size = 0;  // 0 if no repeat was found.
  size_t distance = 0;
};

// One table knows where the next 6 bytes were seen last, and another one the next 24. As telemetry
// repeats itself in long pieces, one of these places is nearly always among the best.
//
// The time goes into branches that the processor can't predict, so the work for one repeat is
// always the same. Only the first places of a repeat are remembered: the others would push out
// those at which repeats begin, and compress worse.
class RepeatFinder {
 public:
  // The hashes read this many bytes, so no repeat is found closer than that to the end.
  static constexpr size_t hashed_bytes = 32;

  // Only the bytes from `begin` to `end` are read. If the text continues in other memory, the new
  // `begin` must lie a multiple of repeat_distance_max bytes after the previous one in the text.
  void set_text(const char* begin, const char* end) {
    begin_ = begin;
    end_ = end;
  }

  // Looks for a repeat at `at`, which isn't the first byte. It may begin a little later, or as
  // early as `earliest`.
  Repeat find(const char* at, const char* earliest) {
    const size_t distance = replace(short_slot(at), at);
    // Shorter repeats hardly save anything.
    if (first_bytes<5>(at) != first_bytes<5>(at - distance)) return {};
    Repeat best = measure(at, distance);
    best = longer(best, measure(at, replace(long_slot(at), at)));
    // Also try two bytes later, since a number's last bytes often match a poor position by chance.
    best = longer(best, measure(at + 2, replace(long_slot(at + 2), at + 2)));
    short_slot(at + 1) = long_slot(at + 1) = place_of(at + 1);
    short_slot(at + 2) = place_of(at + 2);
    short_slot(at + 3) = long_slot(at + 3) = place_of(at + 3);
    return extended_back(best, earliest);
  }

 private:
  using Slot = uint16_t;  // The lowest bits of an offset in the input.
  static constexpr int short_bits = 14;
  static constexpr int long_bits = 13;
  static constexpr size_t block_bytes = 64;

  Slot& short_slot(const char* at) {
    return short_[first_bytes<6>(at) * 0x9e3779b97f4a7c15 >> (64 - short_bits)];
  }
  Slot& long_slot(const char* at) {
    const uint64_t hash = load_word(at) * 0x9e3779b97f4a7c15 +
                          load_word(at + 8) * 0xc2b2ae3d27d4eb4f +
                          load_word(at + 16) * 0x165667b19e3779f9;
    return long_[hash >> (64 - long_bits)];
  }
  Slot place_of(const char* at) const { return static_cast<Slot>(at - begin_); }

  // Stores `at` in a slot, and returns the distance to the position it held. The distance is always
  // in range, even for an empty or stale slot, so the bytes must be compared.
  size_t replace(Slot& slot, const char* at) const {
    const auto before = static_cast<size_t>(at - begin_);
    const size_t distance = (before - slot - 1) % repeat_distance_max + 1;
    slot = place_of(at);
    return std::min(distance, before);
  }

  Repeat measure(const char* at, size_t distance) const {
    const char* const before = at - distance;
    const size_t size_max = std::min(repeat_bytes_max, static_cast<size_t>(end_ - at));
    size_t size = 0;
    for (; size + block_bytes <= size_max; size += block_bytes) {
      const size_t same = same_in_block(before + size, at + size);
      if (same < block_bytes) return {at, size + same, distance};
    }
    while (size < size_max && before[size] == at[size]) ++size;
    return {at, size, distance};
  }

  // Selects field by field, because compilers do that without a branch.
  static Repeat longer(Repeat first, Repeat second) {
    const bool is_second = second.size > first.size;
    return {is_second ? second.begin : first.begin, is_second ? second.size : first.size,
            is_second ? second.distance : first.distance};
  }

  Repeat extended_back(Repeat repeat, const char* earliest) const {
    if (static_cast<size_t>(repeat.begin - begin_) < repeat.distance + sizeof(uint64_t))
      return repeat;
    const char* const word = repeat.begin - sizeof(uint64_t);
    const uint64_t difference = load_word(word) ^ load_word(word - repeat.distance);
    const size_t room =
        std::min(static_cast<size_t>(repeat.begin - earliest), repeat_bytes_max - repeat.size);
    const size_t more = std::min(static_cast<size_t>(std::countl_zero(difference | 1)) / 8, room);
    return {repeat.begin - more, repeat.size + more, repeat.distance};
  }

  // Returns how many bytes are the same at the beginning of two blocks.
  static size_t same_in_block(const char* first, const char* second) {
#ifdef __SSE2__
    uint64_t same = 0;  // One bit per byte, set if the bytes are equal.
    for (size_t i = 0; i < block_bytes; i += sizeof(__m128i)) {
      const __m128i equal =
          _mm_cmpeq_epi8(_mm_loadu_si128(reinterpret_cast<const __m128i*>(first + i)),
                         _mm_loadu_si128(reinterpret_cast<const __m128i*>(second + i)));
      same |= uint64_t{static_cast<uint32_t>(_mm_movemask_epi8(equal))} << i;
    }
    return static_cast<size_t>(std::countr_one(same));
#else
    for (size_t i = 0; i < block_bytes; i += sizeof(uint64_t)) {
      const uint64_t difference = load_word(first + i) ^ load_word(second + i);
      if (difference != 0) return i + static_cast<size_t>(std::countr_zero(difference)) / 8;
    }
    return block_bytes;
#endif
  }

  // Loads eight bytes as a little-endian number.
  static uint64_t load_word(const char* at) {
    uint64_t word = 0;
    std::memcpy(&word, at, sizeof word);
    return word;
  }
  template <size_t count>
  static uint64_t first_bytes(const char* at) {
    return load_word(at) << 8 * (sizeof(uint64_t) - count);
  }

  const char* begin_ = nullptr;
  const char* end_ = nullptr;
  std::array<Slot, size_t{1} << short_bits> short_ = {};
  std::array<Slot, size_t{1} << long_bits> long_ = {};
};

}  // namespace alloy::net
