// Estimates the sizes of values and results, so that they can be refused before they take memory.
#pragma once

#include "text/template/functions.h"

namespace alloy::go_template {

// A part that lists and maps share counts each time that it occurs.
struct Extent {
  size_t values = 0;
  size_t levels = 0;  // The sum of the values' depths.
  size_t depth = 0;
  size_t bytes = 0;  // Counting stops once the size exceeds `enough`.
};
Extent extent_of(Arguments values, size_t enough);

// Returns about as many bytes as the values have when they are written out with indentation.
size_t bytes_within(Arguments values, size_t enough);

// Tells whether the call only copies each of its texts and numbers into the result once.
bool only_joins(const Function& function, Arguments values);

// Returns an upper bound for the bytes of a result that can be far larger than the arguments, or 0.
size_t growth_of(const Function& function, Arguments in, size_t enough);
// Like growth_of(), for regexReplaceAll. It counts the matches if the result could be large.
size_t growth_of_replacement(Arguments in);
// Returns the budget steps spent on compiling patterns on this thread since the last call.
size_t take_compiling_steps();

}  // namespace alloy::go_template
