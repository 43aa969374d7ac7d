// Compresses an open request of protocol 2.0, whose parts are plain or compressed already (see
// PartKind).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace alloy::prometheus::remote_write {

// `unpacked` is the size of all parts before compression. The result is in `scratch`; it is empty
// if the parts are damaged.
std::string_view join_parts(std::span<const char> parts, uint32_t unpacked, std::string& scratch);

}  // namespace alloy::prometheus::remote_write
