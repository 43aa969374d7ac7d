// The compressions of gRPC messages. Each message is compressed alone and whole.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "net/pieces.h"

namespace alloy::net::grpc {

enum class Compression : uint8_t { none, gzip, snappy, zstd };

// Returns the name in the field grpc-encoding; "identity" means no compression.
std::string_view name_of(Compression compression);
// Returns nothing for an unknown name. An empty name also means no compression.
std::optional<Compression> compression_by_name(std::string_view name);
// Returns the names of all supported compressions, for the header grpc-accept-encoding.
std::string_view accepted_compressions();

std::string compress(const Pieces& message, Compression compression);
// Fails with kind full as soon as there are more than `size_max` bytes; takes no more memory than
// that.
Result<std::string> decompress(std::string_view message, Compression compression, size_t size_max);

}  // namespace alloy::net::grpc
