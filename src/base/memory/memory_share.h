// Scales a fixed byte limit down to the program's memory limit. A cache or table that outgrew the
// memory would get all input refused, although often only new input cleans it up.
#pragma once

#include <algorithm>

#include "base/memory/memory_budget.h"
#include "base/memory/memory_limit.h"

namespace alloy {

struct MemoryShare {
  uint64_t parts = 1;  // The share is the memory limit divided by this number.
  uint64_t bytes_max = UINT64_MAX;
};

// `memory` is null where there is no budget.
inline uint64_t bytes_of_share(const MemoryBudget* memory, MemoryShare share) {
  const bool has_limit = memory != nullptr && memory->limit() > 0;
  return has_limit ? std::min(share.bytes_max, memory->limit() / share.parts) : share.bytes_max;
}

// This overload is for code without access to a component's services, such as a parser.
inline uint64_t bytes_of_share(MemoryShare share) {
  const uint64_t limit = program_memory_limit();
  return limit > 0 ? std::min(share.bytes_max, limit / share.parts) : share.bytes_max;
}

}  // namespace alloy
