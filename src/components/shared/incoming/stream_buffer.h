// Removes consumed bytes from a connection's buffer, and frees the capacity left by a long line.
// Otherwise, many idle connections could keep all the memory.
#pragma once

#include <cstddef>
#include <string>

namespace alloy {

inline void drop_front(std::string& buffer, size_t bytes, size_t spare_bytes_max = 32 << 10) {
  buffer.erase(0, bytes);
  if (buffer.capacity() > 4 * buffer.size() + spare_bytes_max) buffer.shrink_to_fit();
}

}  // namespace alloy
