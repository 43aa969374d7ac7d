// Finds guards that are written but empty: a key whose variable is not set, an `auth` that is null.
//
// A guard is a field with the mark guard(). It is a std::optional that is empty if the field isn't
// written, or a required field. Whoever serves clients refuses all of them while a guard is empty.
#pragma once

#include "schema/fields.h"

namespace alloy {

// The error names the first empty guard, in the struct or in any of its blocks.
Result<> check_guards(const Schema& schema, const void* object);

}  // namespace alloy
