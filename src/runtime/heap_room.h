// Prepares the heap for the many small allocations of a large configuration.
#pragma once

#include <cstddef>

namespace alloy::runtime {

// While this object lives, its thread can allocate and write about `bytes` bytes with few system
// calls and page faults. The object itself costs no memory.
class HeapRoom {
 public:
  explicit HeapRoom(size_t bytes);
  ~HeapRoom();
  HeapRoom(const HeapRoom&) = delete;
  HeapRoom& operator=(const HeapRoom&) = delete;

 private:
  void* last_block_ = nullptr;
};

}  // namespace alloy::runtime
