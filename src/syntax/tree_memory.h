// Memory for trees of large texts: a tree takes several times the bytes of its text, and most of
// the time to build one would go into the page faults of touching it for the first time.
#pragma once

#include <cstddef>
#include <memory_resource>

namespace alloy::syntax {

// Returns the memory for the arenas of trees. Large chunks use huge pages.
std::pmr::memory_resource& tree_memory();

// Hints that this whole memory range is about to be written.
void expect_to_be_written(void* memory, size_t bytes);

}  // namespace alloy::syntax
