// Sets room on the disk aside in a file, so that refused requests can still be kept when the disk
// is full. Their queues can't keep them instead, because those must give their own room back.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"

namespace alloy::outgoing {

inline constexpr uint64_t refused_reserve_bytes_max = 8 << 20;

// Creates or refills the reserve file, as far as the disk can spare the space. The call blocks.
void fill_refused_reserve(const std::string& storage_path);
// Shrinks the reserve file so that a request of this size fits on the disk, or fails if it can't.
Result<> make_room_from_reserve(const std::string& storage_path, uint64_t bytes);

}  // namespace alloy::outgoing
