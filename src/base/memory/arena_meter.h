// Measures what interning takes. A label that other series have too takes nothing, so the size of a
// label set says little about its memory.
#pragma once

#include <cstdint>

namespace alloy {

class ArenaMeter {
 public:
  // Returns the bytes that this thread has taken for series and labels since the meter was made.
  uint64_t bytes() const { return taken_ - taken_before_; }

  // The arenas call this.
  static void count(uint64_t bytes) { taken_ += bytes; }

 private:
  static inline constinit thread_local uint64_t taken_ = 0;
  const uint64_t taken_before_ = taken_;
};

}  // namespace alloy
