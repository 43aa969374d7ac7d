// A placeholder for a value that needs the environment, a file or an export, and so isn't known
// without running.
#pragma once

#include <string>

#include "runtime/nodes/node.h"
#include "values/function.h"

namespace alloy::runtime {

// An unknown value is modelled as a function, because no operator or argument accepts one.
struct Unknown final : Function {
  std::string meaning;   // Unknown values with the same `meaning` are equal.
  std::string spelling;  // The expression's text, with string literals left out.
  bool uses_environment = false;

  CallResult call(std::span<const Value>, EvaluationBudget&) const override {
    return std::unexpected(CallError::plain("the value is unknown"));
  }
};

Value unknown_value();
// Returns the value's Unknown placeholder, or null if the value is known.
const Unknown* as_unknown(const Value& value);
// Tells whether the value or a part of it is computed from a variable of the environment.
bool uses_environment(const Value& value);
// Evaluates an expression, and returns an Unknown value if that fails.
Value value_or_unknown(const syntax::Expression& expression, const BlockContext& context);

}  // namespace alloy::runtime
