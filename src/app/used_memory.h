// Measures the memory that counts against the program's limit.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "base/memory/memory_claim.h"
#include "base/memory/memory_limit.h"

namespace alloy::app {

class UsedMemory {
 public:
  explicit UsedMemory(uint64_t limit_bytes) : limit_bytes_(limit_bytes) {}

  // Returns the used memory, less the room that removed series have left for new ones, which only
  // the series store knows. `series_bytes` includes what the store has returned to the system.
  uint64_t measure(uint64_t series_bytes) {
    const uint64_t resident = resident_bytes();
    const uint64_t peak = std::max(series_bytes_peak_.load(), series_bytes);
    series_bytes_peak_ = peak;
    const uint64_t reusable = std::min(peak - series_bytes, resident);
    // Other code may have reused the memory of freed series, so beyond the limit it counts as used.
    const bool is_beyond = resident > limit_bytes_ + limit_bytes_ / 20;
    MemoryClaim::set_reusable_bytes(is_beyond ? 0 : reusable);
    return is_beyond ? resident : resident - reusable;
  }

 private:
  const uint64_t limit_bytes_;
  std::atomic<uint64_t> series_bytes_peak_ = 0;
};

}  // namespace alloy::app
