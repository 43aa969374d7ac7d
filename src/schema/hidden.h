// What may be shown of an argument's value.
#pragma once

#include "schema/fields.h"
#include "values/value.h"

namespace alloy {

// Returns the value of an attribute as the API may show it: with secrets in place of what the marks
// hidden() cover, also within objects, and without the credentials in URLs and headers.
Value shown_value(const Field& field, const Value& value);

// The same for a value whose field has this mark.
Value shown_value(Secrecy secrecy, const Value& value);

}  // namespace alloy
