// Evaluates expressions to values.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "text/evaluation_budget.h"
#include "values/scope.h"
#include "values/value.h"
#include "values/value_error.h"

namespace alloy {

// Says whether messages may quote the strings of an expression.
enum class Quoting : unsigned char { shown, masked };

// The context of an evaluation.
struct Evaluation {
  const Scope& scope;
  std::string_view file;  // The file's name, for source ranges in diagnostics.
  EvaluationBudget& budget;
  Quoting quoting = Quoting::shown;
};

// The reason why a block or expression could not be evaluated: an error with a position, or one
// that concerns the whole block ("missing required attribute"). The caller knows the block.
class EvaluationError {
 public:
  static EvaluationError at(syntax::Diagnostic diagnostic) { return {std::move(diagnostic), true}; }
  static EvaluationError whole(std::string message) {
    return {{.message = std::move(message)}, false};
  }

  // Tells whether the diagnostic is complete. Its range can still be unknown if the error is
  // about a null.
  bool has_place() const { return has_place_; }
  const std::string& message() const { return diagnostic_.message; }
  const syntax::Diagnostic& diagnostic() const { return diagnostic_; }

  // The error as one sentence: "file:line:column: message" or just the message.
  std::string to_string() const;
  // Converts the error to a diagnostic for a block. An error without its own position gets `range`,
  // and "<prefix>: " in front of its message.
  syntax::Diagnostic to_diagnostic(syntax::Range range, std::string_view prefix) const;

 private:
  EvaluationError(syntax::Diagnostic diagnostic, bool has_place)
      : diagnostic_(std::move(diagnostic)), has_place_(has_place) {}

  syntax::Diagnostic diagnostic_;
  bool has_place_;
};

template <class T>
using Evaluated = std::expected<T, EvaluationError>;

// The value of an expression. It is never larger or deeper than the budget allows.
Evaluated<Value> evaluate(const syntax::Expression& expression, const Evaluation& evaluation);

// The diagnostic for a value that came from an expression and does not fit where it is used: points
// at the most precise part of the expression. `value` is what the expression evaluated to.
EvaluationError locate(const syntax::Expression& expression, const Value& value,
                       const ValueError& error, const Evaluation& evaluation);

// Like locate(), for an argument of a function.
EvaluationError locate_argument(const syntax::Expression& argument, const Value& value,
                                const ValueError& error, const Evaluation& evaluation);

// The value of a literal; fails for numbers that no kind of number can hold.
Evaluated<Value> literal_value(const syntax::LiteralExpression& literal);

}  // namespace alloy
