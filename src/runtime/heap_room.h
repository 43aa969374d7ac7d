// Prepares the heap for the many small allocations of a large configuration.
#pragma once

#include <cstddef>

namespace alloy::runtime {

// While it lives, the thread that made it can allocate and write about as many bytes with few
// system calls and page faults. It costs no memory by itself.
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
