// Numbers as the bytes of network protocols, the most significant one first.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace alloy {

// Only the last eight bytes count. An empty input gives 0.
constexpr uint64_t from_big_endian(std::string_view bytes) {
  uint64_t number = 0;
  for (const char c : bytes) number = number << 8 | static_cast<unsigned char>(c);
  return number;
}

// Returns the lowest `size` bytes of the number, at most eight.
inline std::string to_big_endian(uint64_t number, size_t size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(number >> (8 * size));
  return bytes;
}

}  // namespace alloy
