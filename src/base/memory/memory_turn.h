// Makes work that may take much memory wait until it fits beside such work on other threads.
// Requests that come together then don't all take their working memory at once.
#pragma once

#include <cstdint>

namespace alloy {

// A turn belongs to its thread, so it must not live across a co_await. A thread may have several.
class MemoryTurn {
 public:
  // Work that takes less than this fraction of the memory limit needs no turn.
  static constexpr uint64_t limit_fraction = 32;

  struct Need {
    uint64_t bytes = 0;
    uint64_t room_bytes = 0;  // The turns of all threads may take this much together.
  };
  // Work with this need runs alone.
  static constexpr Need exclusive = {.bytes = uint64_t{1} << 48, .room_bytes = 0};

  // Waits for the threads that have asked earlier. Work that is alone always gets its turn.
  explicit MemoryTurn(Need need);
  ~MemoryTurn();
  MemoryTurn(const MemoryTurn&) = delete;
  MemoryTurn& operator=(const MemoryTurn&) = delete;

 private:
  const uint64_t bytes_;
};

}  // namespace alloy
