// The memory that the C library's allocator manages.
#pragma once

#include <cstdint>

namespace alloy {

// The bytes that are allocated and not yet freed.
uint64_t heap_bytes_in_use();
// Returns the size of a block from malloc(), or 0 for null.
int64_t heap_block_bytes(void* block);
// Gives freed memory back to the system.
void trim_heap();
// Keeps the allocator from holding freed memory where trim_heap() doesn't find it.
void limit_free_heap();

}  // namespace alloy
