#include "components/shared/file_tail/decoding/zero_runs.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <unistd.h>

namespace alloy::file_tail {

size_t size_before_zeros(std::string_view text, size_t unit) {
  constexpr std::string_view run("\0\0\0\0", zero_run_min);
  size_t found = text.find(run);
  while (found != text.npos && found % unit != 0) found = text.find(run, found + 1);
  return std::min(found, text.size());
}

size_t size_of_first_zeros(std::string_view text, size_t unit) {
  const size_t size = std::min(text.find_first_not_of('\0'), text.size()) / unit * unit;
  return size < zero_run_min ? 0 : size;
}

Result<std::optional<int64_t>> find_end_of_zeros(ByteSource& source, int descriptor,
                                                 int64_t position, std::span<char> buffer) {
  while (true) {
    if (descriptor >= 0) {
      const off_t data = ::lseek(descriptor, position, SEEK_DATA);
      if (data < 0 && errno == ENXIO) return std::nullopt;
      position = std::max<int64_t>(position, data);
    }
    TRY(const size_t size, source.read(position, buffer));
    const std::string_view text(buffer.data(), size);
    // Comparing the buffer with itself shifted by one byte is the fastest test for all zeros.
    const bool is_all_zeros =
        size == 0 || (text[0] == 0 && std::memcmp(text.data(), text.data() + 1, size - 1) == 0);
    if (!is_all_zeros) return position + static_cast<int64_t>(text.find_first_not_of('\0'));
    if (size < buffer.size()) return std::nullopt;
    position += static_cast<int64_t>(size);
  }
}

int64_t size_without_last_hole(int descriptor, int64_t size) {
  for (int64_t end = 0; end < size;) {
    const off_t data = ::lseek(descriptor, end, SEEK_DATA);
    if (data < 0) return errno == ENXIO ? end : size;
    const off_t hole = ::lseek(descriptor, data, SEEK_HOLE);
    if (hole <= end) break;
    end = hole;
  }
  return size;
}

}  // namespace alloy::file_tail
