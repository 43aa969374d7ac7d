// The size of a value as if none of its parts were shared, since comparing, copying and printing
// visit every part. It is computed when the value is made, so asking costs nothing.
#pragma once

#include <cstdint>

#include "text/evaluation_budget.h"
#include "values/value.h"

namespace alloy {

// A text, a list and an object each take about this much besides their content.
inline constexpr uint64_t value_overhead_bytes = 64;

// Estimates a value's size. For native lists, such as targets, only the element slots count.
ValueSize unshared_size(const Value& value);

// A list that knows the size of its elements.
class MeasuredArray : public Array {
 public:
  virtual ValueSize unshared_size() const = 0;
};

// Spends the budget if the value is too large or too deep for it.
bool require_size(EvaluationBudget& budget, const Value& value);

// Charges for going through the outermost level of a value once.
bool take_reading(EvaluationBudget& budget, const Value& value);

// Charges for comparing two values.
bool take_comparison(EvaluationBudget& budget, const Value& left, const Value& right);

}  // namespace alloy
