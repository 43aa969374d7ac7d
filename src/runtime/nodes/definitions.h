// Lets the blocks of services look up the expressions that define values (values/gaps.h).
#pragma once

#include "runtime/graph/structure.h"

namespace alloy::runtime {

// Returns the module's variables. A service's block also gets the expressions that define them.
std::shared_ptr<const SearchableScope> variables_for(const Member& member,
                                                     const StructurePointer& structure);

}  // namespace alloy::runtime
