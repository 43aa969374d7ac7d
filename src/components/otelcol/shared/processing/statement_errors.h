// Finds errors in OTTL arguments for `validate --strict`, with their position in the text.
#pragma once

#include <string>
#include <vector>

#include "ottl/program.h"
#include "schema/fields.h"

namespace alloy::otelcol {

// Finds errors in OTTL texts, which must be the arguments' own strings, not copies. `about` only
// supplies the context.
std::vector<FieldError> find_errors(ottl::Source about, const std::vector<std::string>& statements,
                                    const std::vector<std::string>& conditions);

// Finds errors in conditions, for processors without statements.
std::vector<FieldError> find_errors(ottl::Level level, const std::vector<std::string>& conditions);

std::vector<FieldError> joined(std::vector<FieldError> first, std::vector<FieldError> second);

// Returns a signal that has items at this OTTL level.
otlp::Signal signal_with(ottl::Level level);

}  // namespace alloy::otelcol
