// Estimates from the text how many blocks a module's custom components have, before making any.
#pragma once

#include <cstddef>

#include "runtime/graph/structure.h"

namespace alloy::runtime {

// Returns the blocks in all instances below a module, and `blocks_per_module` more for each. It is
// never too high, because it leaves out what an import, a foreach or a lifecycle decides.
size_t count_blocks_in_instances(const Structure& structure, size_t blocks_per_module);

}  // namespace alloy::runtime
