// Offers the definitions of values to the blocks of services (values/gaps.h).
#pragma once

#include "runtime/graph/structure.h"

namespace alloy::runtime {

// Returns the module's variables, with the definitions if the member is the block of a service.
std::shared_ptr<const SearchableScope> variables_for(const Member& member,
                                                     const StructurePointer& structure);

}  // namespace alloy::runtime
