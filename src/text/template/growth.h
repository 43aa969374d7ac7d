// Estimates the sizes of values and results, so that they can be refused before they take memory.
#pragma once

#include "text/template/functions.h"

namespace alloy::go_template {

// Returns about as many bytes as the values have when they are written out. Lists and maps may
// share their parts or contain themselves, so counting ends once it is past `enough`.
size_t bytes_within(Arguments values, size_t enough);

// Returns an upper bound for the bytes of a result that can be far larger than the arguments, or 0.
size_t growth_of(const Function& function, Arguments in, size_t enough);

}  // namespace alloy::go_template
