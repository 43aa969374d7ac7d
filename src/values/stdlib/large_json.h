// Large JSON texts as values that take little more memory than the text: the elements of a long
// array become values only while somebody looks at them.
#pragma once

#include <string_view>

#include "values/value.h"

namespace alloy::stdlib {

// Smaller texts are decoded into values at once.
inline constexpr size_t large_json_size = size_t{64} << 10;

// The text must be valid JSON.
Value read_large_json(std::string_view text);

}  // namespace alloy::stdlib
