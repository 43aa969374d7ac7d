// Finds out which fields of their items statements read or change.
#pragma once

#include <optional>
#include <span>

#include "ottl/context.h"
#include "ottl/text/syntax.h"
#include "signals/otlp/used_fields.h"

namespace alloy::ottl {

// Returns nothing if all fields may be used. The input must have been compiled for `level`.
std::optional<otlp::UsedFields> find_used_fields(Level level, std::span<const Statement> statements,
                                                 std::span<const Node> conditions);

}  // namespace alloy::ottl
