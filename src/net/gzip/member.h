// Decompresses a member of a gzip file (RFC 1952) that is in memory as a whole.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

inline constexpr size_t gzip_member_bytes_min = 18;  // The size of header and trailer.

// Returns the size in the last four bytes. It is only a guess, because the sender may lie.
size_t size_in_gzip_trailer(std::string_view gzip);

// Writes the content of the first member to `out`, takes the member off `gzip`, and returns the
// size of the content. Fails with kind full if `out` is too small.
Result<size_t> inflate_gzip_member(std::string_view& gzip, std::span<char> out);

}  // namespace alloy::net
