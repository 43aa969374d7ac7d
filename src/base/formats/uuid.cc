#include "base/formats/uuid.h"

#include <array>
#include <sys/random.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/error.h"

namespace alloy {
namespace {

using UuidBytes = std::array<unsigned char, 16>;

UuidBytes random_uuid_bytes() {
  UuidBytes bytes{};
  ASSERT(::getrandom(bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  return bytes;
}

std::string with_version(UuidBytes bytes, unsigned version) {
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | (version << 4));
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  return format_uuid(bytes);
}

}  // namespace

std::string random_uuid() { return with_version(random_uuid_bytes(), 4); }

std::string timed_uuid(WallTime time) {
  UuidBytes bytes = random_uuid_bytes();
  const auto milliseconds = static_cast<uint64_t>(to_unix_milliseconds(time));
  for (size_t i = 0; i < 6; ++i)
    bytes[i] = static_cast<unsigned char>(milliseconds >> (40 - 8 * i));
  return with_version(bytes, 7);
}

std::string format_uuid(std::span<const unsigned char, 16> bytes) {
  std::string text = fmt::format("{:02x}", fmt::join(bytes, ""));
  for (const size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  return text;
}

}  // namespace alloy
