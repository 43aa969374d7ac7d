// Tells whether a value has changed, which `==` of the language can't: 2 equals 2.0, but 1 / 2
// doesn't equal 1 / 2.0.
#pragma once

#include "values/value.h"

namespace alloy {

// Returns true only if no expression can tell the two apart.
bool is_same(const Value& left, const Value& right);

}  // namespace alloy
