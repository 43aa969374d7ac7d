// The context of statements that name none.
#pragma once

#include "ottl/program.h"

namespace alloy::ottl {

// Returns the innermost context that a path begins with, or a deeper one if only that has the
// functions and enumerators that are used.
Result<Level> infer_level(const Source& source, const std::vector<Statement>& statements,
                          const std::vector<Node>& conditions);

}  // namespace alloy::ottl
