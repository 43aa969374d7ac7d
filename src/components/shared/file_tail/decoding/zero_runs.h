// Finds the places of a file that aren't written, or not yet. They read as runs of zeros: in sparse
// files, in files that are allocated ahead, and on network file systems that show a new size first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/error.h"
#include "components/shared/file_tail/decoding/byte_source.h"

namespace alloy::file_tail {

// Shorter runs of zeros count as text, such as the halves of characters in UTF-16.
inline constexpr size_t zero_run_min = 4;

// Returns the size of the text before its first run of zeros. The text begins with a character, and
// characters consist of units of `unit` bytes.
size_t size_before_zeros(std::string_view text, size_t unit);
// Returns the size of the run of zeros with which the text begins, or 0.
size_t size_of_first_zeros(std::string_view text, size_t unit);

// Returns the position of the first byte from `position` on that isn't zero, or nothing if there is
// none. The holes of `descriptor` aren't read; it is -1 for a compressed file. Blocks.
Result<std::optional<int64_t>> find_end_of_zeros(ByteSource& source, int descriptor,
                                                 int64_t position, std::span<char> buffer);

// Returns the size of a file without the hole at its end. Blocks.
int64_t size_without_last_hole(int descriptor, int64_t size);

}  // namespace alloy::file_tail
