#include "net/http/server/request_memory.h"

#include <algorithm>

#include <snappy.h>
#include <zstd.h>

#include "net/gzip/member.h"
#include "net/http/body_codec.h"

namespace alloy::net {
namespace {

// Returns the size that a compressed body announces, or a usual one. The sender may lie.
size_t expected_unpacked_size(std::string_view encoding, std::string_view packed) {
  constexpr size_t usual_ratio = 16;
  constexpr size_t guess_max = 4 << 20;
  size_t size = 0;
  if (encoding == "gzip" && packed.size() >= gzip_member_bytes_min) {
    constexpr size_t deflate_ratio_max = 1032;
    return std::min(size_in_gzip_trailer(packed), packed.size() * deflate_ratio_max);
  }
  if (encoding == "snappy" && snappy::GetUncompressedLength(packed.data(), packed.size(), &size))
    return size;
  if (encoding == "zstd") {
    const auto announced = ZSTD_getFrameContentSize(packed.data(), packed.size());
    if (announced != ZSTD_CONTENTSIZE_UNKNOWN && announced != ZSTD_CONTENTSIZE_ERROR)
      return static_cast<size_t>(announced);
  }
  return std::min(packed.size() * usual_ratio, guess_max);
}

}  // namespace

Result<std::string> RequestMemory::unpack(std::string_view encoding, std::string_view packed,
                                          size_t size_max) {
  constexpr size_t first_size_min = 64 << 10;
  size_t size = std::max({expected_unpacked_size(encoding, packed), packed.size(), first_size_min});
  for (size = std::min(size, size_max);; size = std::min(2 * size, size_max)) {
    TRY(reserve(size));
    auto unpacked = unpack_body(encoding, packed, size);
    if (unpacked) TRY(reserve(std::max(unpacked->size(), packed.size())));
    if (unpacked || unpacked.error().kind() != ErrorKind::full || size == size_max) return unpacked;
  }
}

}  // namespace alloy::net
