#include "runtime/heap_room.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "syntax/tree_memory.h"

namespace alloy::runtime {
namespace {

// Larger blocks don't come from the heap.
constexpr size_t block_bytes_max = size_t{30} << 20;
constexpr size_t blocks_max = 8;
// This is too large for the gaps between other allocations. Less room than this isn't worth making.
constexpr size_t last_block_bytes = size_t{1} << 20;

}  // namespace

// The C library lets the heap of a thread grow by a page at a time, with a system call for each
// page. What is freed after it was allocated at once stays usable without further calls, as long as
// a block behind it keeps the heap from shrinking.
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
