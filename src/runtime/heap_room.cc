#include "runtime/heap_room.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "syntax/tree_memory.h"

namespace alloy::runtime {
namespace {

// malloc() takes larger blocks from mmap() instead of the heap.
constexpr size_t block_bytes_max = size_t{30} << 20;
constexpr size_t blocks_max = 8;
// The last block is too large for the gaps in the heap. Requests for less than this are ignored.
constexpr size_t last_block_bytes = size_t{1} << 20;

}  // namespace

// glibc grows a thread's heap by one page per system call. Large blocks that are allocated and
// freed at once stay usable without further calls, as long as a block after them keeps the heap
// from shrinking.
HeapRoom::HeapRoom(size_t bytes) {
  if (bytes < last_block_bytes) return;
  std::array<void*, blocks_max> blocks = {};
  for (void*& block : blocks) {
    const size_t size = std::min(bytes, block_bytes_max);
    block = size == 0 ? nullptr : std::malloc(size);
    if (block == nullptr) break;
    syntax::expect_to_be_written(block, size);
    bytes -= size;
  }
  last_block_ = std::malloc(last_block_bytes);
  for (void* block : blocks) std::free(block);
}

HeapRoom::~HeapRoom() { std::free(last_block_); }

}  // namespace alloy::runtime
