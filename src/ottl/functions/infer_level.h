// The context of statements that name none.
#pragma once

#include "ottl/program.h"

namespace alloy::ottl {

// The innermost context that a path begins with, or one further in if only that has the functions
// and enumerators that are used.
Result<Level> infer_level(const Source& source, const std::vector<Statement>& statements,
                          const std::vector<Node>& conditions);

}  // namespace alloy::ottl
