// Makes work that may take much memory wait until it fits beside such work on other threads.
// Requests that come together then don't all take their working memory at once.
#pragma once

#include <cstdint>

namespace alloy {

// A memory reservation belongs to its thread, which may hold several. Don't keep it over co_await.
class MemoryTurn {
 public:
  // Work that needs less than 1/32 of the memory limit doesn't have to queue.
  static constexpr uint64_t limit_fraction = 32;

  struct Need {
    uint64_t bytes = 0;
    uint64_t room_bytes = 0;  // The memory that all threads together may reserve.
  };
  // Work that requests this much memory runs with no other work beside it.
  static constexpr Need exclusive = {.bytes = uint64_t{1} << 48, .room_bytes = 0};

  // Waits for memory behind the threads that asked earlier. Work that is alone always proceeds.
  explicit MemoryTurn(Need need);
  ~MemoryTurn();
  MemoryTurn(const MemoryTurn&) = delete;
  MemoryTurn& operator=(const MemoryTurn&) = delete;

 private:
  const uint64_t bytes_;
};

}  // namespace alloy
