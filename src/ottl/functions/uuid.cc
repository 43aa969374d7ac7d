#include "ottl/functions/uuid.h"

#include <array>

#include <fmt/format.h>
#include <openssl/rand.h>

#include "base/error.h"
#include "text/hex.h"

namespace alloy::ottl {
namespace {

using Bytes = std::array<unsigned char, 16>;

Bytes random_bytes() {
  Bytes bytes{};
  ASSERT(RAND_bytes(bytes.data(), bytes.size()) == 1);
  return bytes;
}

std::string text_of(Bytes bytes, unsigned version) {
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | (version << 4));
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  const std::string hex =
      to_hex(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
  return fmt::format("{}-{}-{}-{}-{}", hex.substr(0, 8), hex.substr(8, 4), hex.substr(12, 4),
                     hex.substr(16, 4), hex.substr(20));
}

}  // namespace

std::string random_uuid() { return text_of(random_bytes(), 4); }

std::string timed_uuid(WallTime time) {
  Bytes bytes = random_bytes();
  const auto milliseconds = static_cast<uint64_t>(to_unix_milliseconds(time));
  for (size_t i = 0; i < 6; ++i) {
    bytes[i] = static_cast<unsigned char>(milliseconds >> (8 * (5 - i)));
  }
  return text_of(bytes, 7);
}

}  // namespace alloy::ottl
