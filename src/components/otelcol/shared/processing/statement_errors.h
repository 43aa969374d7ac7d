// Finds errors in OTTL arguments for `validate --strict`, with their position in the text.
#pragma once

#include <string>
#include <vector>

#include "ottl/program.h"
#include "schema/fields.h"

namespace alloy::otelcol {

// The texts are those of the arguments themselves; `about` says what they are for and has none.
std::vector<FieldError> find_errors(ottl::Source about, const std::vector<std::string>& statements,
                                    const std::vector<std::string>& conditions);

// Finds errors in conditions, for processors without statements.
std::vector<FieldError> find_errors(ottl::Level level, const std::vector<std::string>& conditions);

std::vector<FieldError> joined(std::vector<FieldError> first, std::vector<FieldError> second);

// A signal that has items of the level.
otlp::Signal signal_with(ottl::Level level);

}  // namespace alloy::otelcol
