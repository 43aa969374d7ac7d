// The operators of the language.
#pragma once

#include "syntax/token.h"
#include "text/evaluation_budget.h"
#include "values/value_error.h"

namespace alloy {

// The error in an operation, and the operand that caused it.
struct OperandError {
  enum class Operand : unsigned char { left, right };

  ValueError error;
  Operand operand = Operand::left;
};

// Compares as `==` does. Unlike for equal(), a secret can be the same as a text, and a target the
// same as an object, at any depth.
bool are_equal(const Value& left, const Value& right);

// Charges for an operator before it is applied.
bool take_operation(EvaluationBudget& budget, const Value& left, syntax::TokenKind operation,
                    const Value& right);

// The caller has charged for the operation, or its operands are literals.
std::expected<Value, OperandError> apply_binary(const Value& left, syntax::TokenKind operation,
                                                const Value& right);
Converted<Value> apply_unary(syntax::TokenKind operation, const Value& operand);

}  // namespace alloy
