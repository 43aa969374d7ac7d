// array.combine_maps joins two lists of objects, such as targets and a table of their owners.
#pragma once

#include "values/stdlib/library.h"

namespace alloy::stdlib {

// Returns the object that a value can be read as, and charges for making one of a capsule.
ObjectPointer read_object(const Value& value, EvaluationBudget& budget);

// Pairs each object on the left with each on the right that agrees with it in all conditions.
CallResult combine_maps(Arguments arguments, EvaluationBudget& budget);

}  // namespace alloy::stdlib
