// The value of an expression that needs the environment, a file or an export, in a sketch.
#pragma once

#include <string>

#include "runtime/nodes/node.h"
#include "values/function.h"

namespace alloy::runtime {

// An unknown value is modelled as a function, because no operator or argument accepts one.
struct Unknown final : Function {
  std::string meaning;   // Two unknown values are equal if this text is.
  std::string spelling;  // The expression without its strings.
  bool uses_environment = false;

  CallResult call(std::span<const Value>, EvaluationBudget&) const override {
    return std::unexpected(CallError::plain("the value is unknown"));
  }
};

Value unknown_value();
// Returns null for a value that is known.
const Unknown* as_unknown(const Value& value);
// Tells whether the value or a part of it is computed from a variable of the environment.
bool uses_environment(const Value& value);
// An expression that fails is unknown too.
Value value_or_unknown(const syntax::Expression& expression, const BlockContext& context);

}  // namespace alloy::runtime
