// The memory that the C library's allocator manages.
#pragma once

#include <cstdint>

namespace alloy {

// The bytes that are allocated and not yet freed.
uint64_t heap_bytes_in_use();
// Gives freed memory back to the system.
void trim_heap();
// Keeps the allocator from holding freed memory where trim_heap() doesn't find it.
void limit_free_heap();

}  // namespace alloy
