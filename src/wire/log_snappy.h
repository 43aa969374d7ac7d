// Compresses log lines into a snappy block (google/snappy, format_description.txt).
//
// Lines repeat long pieces of earlier ones. So this looks for eight equal bytes at every third
// place, where the library looks for four at each, and it reaches back 64 KiB from everywhere,
// where the library begins anew every 64 KiB. That is faster, and blocks are about as large.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace alloy::wire {

// The room that compress_logs() needs for a text of this size.
constexpr size_t compressed_logs_bytes_max(size_t size) { return size + size / 32 + 64; }

// Compresses `text` (under 4 GiB) into the start of `room`, and returns the snappy block.
std::string_view compress_logs(std::string_view text, std::span<char> room);

}  // namespace alloy::wire
