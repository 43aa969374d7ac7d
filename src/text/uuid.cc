#include "text/uuid.h"

#include <algorithm>
#include <array>
#include <sys/random.h>

#include "base/error.h"
#include "text/big_endian.h"
#include "text/hex.h"

namespace alloy {
namespace {

// The bytes behind `beginning` are random, except for the bits of the version and the variant.
std::string make_uuid(std::string_view beginning, unsigned version) {
  std::array<unsigned char, 16> bytes{};
  ASSERT(::getrandom(bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  std::ranges::copy(beginning, bytes.begin());
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | (version << 4));
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  return format_uuid(bytes);
}

}  // namespace

std::string random_uuid() { return make_uuid("", 4); }

std::string timed_uuid(WallTime time) {
  return make_uuid(to_big_endian(static_cast<uint64_t>(to_unix_milliseconds(time)), 6), 7);
}

std::string format_uuid(std::span<const unsigned char, 16> bytes) {
  std::string text = to_hex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  for (const size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  return text;
}

}  // namespace alloy
