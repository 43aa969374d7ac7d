#include "base/linux/heap.h"

#include <malloc.h>

namespace alloy {

uint64_t heap_bytes_in_use() {
  const auto heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

int64_t heap_block_bytes(void* block) { return static_cast<int64_t>(::malloc_usable_size(block)); }

void trim_heap() { ::malloc_trim(0); }

void limit_free_heap() {
  // After large allocations, glibc raises its trim threshold (up to 64 MiB) and its mmap threshold.
  // Each arena but the main one then keeps that much at its end, out of malloc_trim()'s reach.
  ::mallopt(M_TRIM_THRESHOLD, 4 << 20);
  // A huge block, as for a very long line, would stay with the arena of each thread that had one.
  ::mallopt(M_MMAP_THRESHOLD, 8 << 20);
}

}  // namespace alloy
