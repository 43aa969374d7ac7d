// Snappy's framing format: chunks of at most 64 KiB, each with a checksum (framing_format.txt of
// google/snappy).
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net::grpc {

std::string compress_snappy_frames(std::string_view message);
// Fails with ErrorKind::full if the result exceeds `size_max` bytes.
Result<std::string> decompress_snappy_frames(std::string_view frames, size_t size_max);

}  // namespace alloy::net::grpc
