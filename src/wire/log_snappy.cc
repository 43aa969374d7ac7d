#include "wire/log_snappy.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "base/error.h"
#include "base/protobuf.h"

namespace alloy::wire {
namespace {

constexpr size_t search_step = 3;
// The step grows by one after so many bytes without a repeat, as they are probably random.
constexpr size_t bytes_per_longer_step = 64;
// This many bytes are compared or copied at once, even past the end of a match.
constexpr size_t bytes_at_once = 32;
// Since wide loads read ahead, no match may begin this near the end of the text.
constexpr size_t end_margin = bytes_at_once + 16;

template <class Number>
Number load_number(const char* at) {
  Number number = {};
  std::memcpy(&number, at, sizeof number);
  return number;
}

// Returns how many bytes are equal from these places on, up to `bytes_at_once`.
size_t count_equal_bytes(const char* one, const char* other) {
#ifdef __SSE2__
  const auto equal_at = [&](size_t offset) {
    return static_cast<uint32_t>(_mm_movemask_epi8(
        _mm_cmpeq_epi8(load_number<__m128i>(one + offset), load_number<__m128i>(other + offset))));
  };
  return static_cast<size_t>(std::countr_one(equal_at(0) | equal_at(16) << 16));
#else
  for (size_t i = 0; i < bytes_at_once; i += sizeof(uint64_t)) {
    const uint64_t difference = load_number<uint64_t>(one + i) ^ load_number<uint64_t>(other + i);
    if (difference != 0) return i + static_cast<size_t>(std::countr_zero(difference)) / 8;
  }
  return bytes_at_once;
#endif
}

// Counts the equal bytes directly before the two positions, up to eight.
size_t count_equal_bytes_before(const char* one, const char* other) {
  const uint64_t difference = load_number<uint64_t>(one - 8) ^ load_number<uint64_t>(other - 8);
  return static_cast<size_t>(std::countl_zero(difference)) / 8;
}

// A hash table of where each eight-byte sequence was last seen. Positions are modulo 2^16, so it is
// often wrong.
class LastPlaces {
 public:
  explicit LastPlaces(const char* text) : text_(text) {}

  // Records a position, which must follow all earlier ones. Returns how far back the same bytes may
  // occur: a distance from 1 to 2^16 that stays within the text.
  size_t exchange(size_t place) {
    uint16_t& last = places_[load_number<uint64_t>(text_ + place) * 0x9e3779b97f4a7c15 >> 50];
    const size_t distance = size_t{static_cast<uint16_t>(place - last - 1)} + 1;
    last = static_cast<uint16_t>(place);
    return distance;
  }

 private:
  const char* const text_;
  std::array<uint16_t, 1 << 14> places_ = {};
};

// The functions that write an element return the place behind it.
char* put_literal(char* out, std::string_view bytes) {
  const auto length = static_cast<uint32_t>(bytes.size() - 1);
  const uint32_t length_bytes = length < 60 ? 0 : (std::bit_width(length) + 7) / 8;
  *out++ = static_cast<char>((length_bytes == 0 ? length : 59 + length_bytes) << 2);
  std::memcpy(out, &length, sizeof length);
  return std::ranges::copy(bytes, out + length_bytes).out;
}

// Writes a literal, which may be empty. More text must follow it, since the copy reads ahead.
char* put_inner_literal(char* out, const char* bytes, size_t size) {
  if (size > bytes_at_once) return put_literal(out, {bytes, size});
  *out = static_cast<char>((size - 1) << 2);
  std::memcpy(out + 1, bytes, bytes_at_once);
  return out + size + (size != 0);
}

char* put_copy(char* out, size_t size, size_t distance) {
  constexpr size_t size_max = 64;
  const auto put = [&out](size_t element, size_t bytes) {
    const auto word = static_cast<uint32_t>(element);
    std::memcpy(out, &word, sizeof word);
    out += bytes;
  };
  for (; size > size_max; size -= size_max) put(2 | (size_max - 1) << 2 | distance << 8, 3);
  const bool is_short = (size - 4 < 8) & (distance < 2048);
  const size_t short_form = 1 | (size - 4) << 2 | (distance >> 8) << 5 | (distance & 0xff) << 8;
  put(is_short ? short_form : 2 | (size - 1) << 2 | distance << 8, 3 - is_short);
  return out;
}

}  // namespace

std::string_view compress_logs(std::string_view text, std::span<char> room) {
  ASSERT(text.size() <= UINT32_MAX && room.size() >= compressed_logs_bytes_max(text.size()));
  char* out = protobuf::write_varint(room.data(), text.size());
  const char* const bytes = text.data();
  const size_t search_end = text.size() - std::min(text.size(), end_margin);
  LastPlaces places(bytes);
  size_t written = 0;  // The input before this offset is already encoded.
  for (size_t at = 1; at < search_end;) {
    const size_t distance = places.exchange(at);
    const char* const earlier = bytes + at - distance;
    if (load_number<uint32_t>(earlier) != load_number<uint32_t>(bytes + at) ||
        distance > UINT16_MAX) {
      at += search_step + (at - written) / bytes_per_longer_step;
      continue;
    }
    size_t end = at + sizeof(uint32_t);
    size_t equal = 0;
    do {
      equal = count_equal_bytes(bytes + end, bytes + end - distance);
      end += equal;
    } while (equal == bytes_at_once && end < search_end);
    // The search skips positions, so it may meet this text at another offset next time.
    places.exchange(at + 1);
    places.exchange(end - 2);
    if (at - distance >= 8)
      at -= std::min(count_equal_bytes_before(bytes + at, earlier), at - written);
    out = put_inner_literal(out, bytes + written, at - written);
    out = put_copy(out, end - at, distance);
    at = written = end;
  }
  if (written < text.size()) out = put_literal(out, text.substr(written));
  return {room.data(), out};
}

}  // namespace alloy::wire
