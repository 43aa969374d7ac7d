// Expressions over a log record, in the language of the original's library expr
// (expr-lang.org/docs/language-definition):
//   attributes.level in ["warn", "error"] && body matches "^x"
#pragma once

#include <memory>
#include <string_view>

#include "base/error.h"
#include "components/otelcol/shared/operators/entry.h"

namespace alloy::otelcol::operators {

// A name that an expression gives to a value: let x = 1; x + 1
struct Binding {
  std::string_view name;
  AnyValue value;
  const Binding* outer = nullptr;
};

// Limits the bytes that one evaluation creates and reads. Scratch memory is counted automatically.
// Call charge() before the work.
class ExpressionBudget {
 public:
  explicit ExpressionBudget(const Scratch& scratch)
      : scratch_(scratch), scratch_before_(scratch.bytes()) {}
  Result<> charge(size_t bytes);
  // Charges the size of a value. Shared parts count each time that they occur.
  Result<> charge(const AnyValue& read, size_t depth = 0);

 private:
  const Scratch& scratch_;
  const size_t scratch_before_;
  size_t charged_ = 0;
};

// The values that an expression can use.
struct Scope {
  Entry& entry;
  Scratch& scratch;
  ExpressionBudget& budget;
  const AnyValue* element = nullptr;  // A predicate's current element, `#`.
  int64_t index = 0;                  // The current element's index, `#index`.
  AnyValue accumulated = {};          // A predicate's accumulator, `#acc`.
  const Binding* bindings = nullptr;
};

class Node {
 public:
  virtual ~Node() = default;
  virtual Result<AnyValue> evaluate(Scope& scope) const = 0;
  // Evaluates an operand that is then read, and charges for all of it.
  Result<AnyValue> read(Scope& scope) const;
  // Returns the node's value if it is known at compile time, or null.
  virtual const AnyValue* constant() const { return nullptr; }
};
using NodePointer = std::unique_ptr<const Node>;

class Expression {
 public:
  // Compiles an expression. Errors name the position in the text.
  static Result<Expression> compile(std::string_view text);

  Result<AnyValue> evaluate(Entry& entry, Scratch& scratch) const;
  // Fails for anything but a boolean.
  Result<bool> holds(Entry& entry, Scratch& scratch) const;

 private:
  struct Program;
  explicit Expression(std::shared_ptr<const Program> program) : program_(std::move(program)) {}
  std::shared_ptr<const Program> program_;
};

// A text with expressions in it: "EXPR(body + '!') and more".
class Interpolation {
 public:
  static Result<Interpolation> compile(std::string_view text);
  Result<std::string_view> render(Entry& entry, Scratch& scratch) const;

 private:
  std::vector<std::string> texts_;  // There is one more text than there are expressions.
  std::vector<Expression> expressions_;
};

}  // namespace alloy::otelcol::operators
