#include "net/gzip/member.h"

#include <cstdint>
#include <libdeflate.h>
#include <memory>

namespace alloy::net {

size_t size_in_gzip_trailer(std::string_view gzip) {
  ASSERT(gzip.size() >= gzip_member_bytes_min);
  size_t size = 0;
  for (size_t i = 1; i <= 4; ++i) size = size << 8 | static_cast<uint8_t>(gzip[gzip.size() - i]);
  return size;
}

Result<size_t> inflate_gzip_member(std::string_view& gzip, std::span<char> out) {
  thread_local const std::unique_ptr<libdeflate_decompressor,
                                     decltype(&libdeflate_free_decompressor)>
      decompressor(libdeflate_alloc_decompressor(), libdeflate_free_decompressor);
  if (decompressor == nullptr) return fail("gzip: out of memory");
  size_t read = 0;
  size_t written = 0;
  const libdeflate_result result = libdeflate_gzip_decompress_ex(
      decompressor.get(), gzip.data(), gzip.size(), out.data(), out.size(), &read, &written);
  if (result == LIBDEFLATE_INSUFFICIENT_SPACE) return fail("gzip: too large", ErrorKind::full);
  if (result != LIBDEFLATE_SUCCESS) return fail("gzip: invalid data");
  gzip.remove_prefix(read);
  return written;
}

}  // namespace alloy::net
