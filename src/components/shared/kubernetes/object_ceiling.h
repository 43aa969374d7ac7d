// Limits the memory for processing one Kubernetes object. Its author can make it expand hugely, and
// it would exhaust the memory again after each restart.
#pragma once

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_share.h"

namespace alloy::kubernetes {

inline constexpr uint64_t made_bytes_max = 256 << 20;

// Runs `work` for one Kubernetes object under a memory limit, and fails if it is exceeded.
auto for_one_object(auto work, uint64_t bytes_max = made_bytes_max) {
  constexpr uint64_t made_bytes_min = 32 << 20;
  const uint64_t share = bytes_of_share({.parts = 2, .bytes_max = bytes_max});
  return under_ceiling(std::max(share, made_bytes_min), work);
}

}  // namespace alloy::kubernetes
