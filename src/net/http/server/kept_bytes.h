// Lets a handler tell the server how much memory its stream keeps until the client has read it.
#pragma once

namespace alloy::net {

// The server removes this header from the answer.
inline constexpr char kept_bytes_header[] = "Alloy-Kept-Bytes";

}  // namespace alloy::net
