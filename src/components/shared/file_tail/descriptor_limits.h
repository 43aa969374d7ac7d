// Divides the limit of open files between logs and the rest of the program.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"

namespace alloy::file_tail {

inline constexpr std::string_view lack_of_descriptors =
    "files wait for their turn, since the limit of open files is nearly reached";

// The kernel assigns the lowest free descriptor, so a descriptor's number shows how many are left.
struct DescriptorLimits {
  int64_t kept = 0;     // Files with this or a higher descriptor are closed when fully read.
  int64_t opened = 0;   // Higher descriptors are left for connections, queues and searches.
  size_t free_min = 0;  // Starting a log needs a search, and so this many free descriptors.
};

DescriptorLimits descriptor_limits();

// Fails unless this many files can be opened. It doesn't test that by opening them, since a search
// on another thread would then get no descriptor, and conclude that its files are gone.
Result<> check_free_descriptors(size_t count);

}  // namespace alloy::file_tail
