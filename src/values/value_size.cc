#include "values/value_size.h"

#include <algorithm>

#include "values/secret.h"

namespace alloy {

ValueSize unshared_size(const Value& value) {
  switch (value.type()) {
    case ValueType::string:
      return {.bytes = value_overhead_bytes + value.as_string().size()};
    case ValueType::object:
      return value.as_object()->unshared_size();
    case ValueType::array: {
      const Array& array = *value.as_array();
      if (const auto* measured = dynamic_cast<const MeasuredArray*>(&array))
        return measured->unshared_size();
      return {.bytes = value_overhead_bytes + array.size() * sizeof(Value), .depth = 1};
    }
    case ValueType::capsule: {
      const SecretText* secret = value.secret();
      return {.bytes = secret != nullptr ? value_overhead_bytes + secret->text().size() : 0};
    }
    default:
      return {};
  }
}

bool require_size(EvaluationBudget& budget, const Value& value) {
  const ValueSize size = unshared_size(value);
  return budget.require_size(size.bytes, size.depth);
}

// Charges for a function's scan of its argument, which is cheaper than a loop. Objects are free,
// since they are searched by key.
bool take_reading(EvaluationBudget& budget, const Value& value) {
  if (value.is_object()) return true;
  const uint64_t bytes =
      value.is_array() ? value.as_array()->size() * sizeof(Value) : unshared_size(value).bytes;
  return budget.take_steps(bytes / EvaluationBudget::bytes_per_step);
}

bool take_comparison(EvaluationBudget& budget, const Value& left, const Value& right) {
  const bool is_nested = left.is_array() || left.is_object();
  const uint64_t bytes = std::min(unshared_size(left).bytes, unshared_size(right).bytes);
  return budget.take_steps(bytes / (is_nested ? 64 : EvaluationBudget::bytes_per_step));
}

}  // namespace alloy
