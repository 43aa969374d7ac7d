// The compressions of whole HTTP bodies, by the names that Content-Encoding has for them.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "net/pieces.h"

namespace alloy::net {

// gzip, zstd, zlib, deflate, snappy, x-snappy-framed, lz4; "" and identity leave a body as it is.
bool is_body_encoding(std::string_view name);

// Fails with ErrorKind::full beyond `size_max` bytes, and takes no more memory than that.
Result<std::string> unpack_body(std::string_view encoding, std::string_view body, size_t size_max);

// A compression `level` of 0 selects the encoding's default.
Result<std::string> pack_body(std::string_view encoding, const Pieces& body, int level);

}  // namespace alloy::net
