// The type that an `argument` block asks for: "number", "list(metrics_receiver)".
#pragma once

#include <string_view>
#include <vector>

#include "base/error.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy::runtime {

class ArgumentType {
 public:
  static Result<ArgumentType> parse(std::string_view text);
  // Returns the type of an `argument` block as far as its text shows it; otherwise "any".
  static ArgumentType written_in(const syntax::BlockStatement& argument);

  // An optional argument may also be null.
  void allow_null() { allows_null_ = true; }
  // Returns the value as the module gets it: a text becomes a secret where the type says so.
  Converted<Value> accept(const Value& value) const;
  // Works like accept(value), but locates an error in the caller's attribute.
  Evaluated<Value> accept(const syntax::Expression& written, const Value& value,
                          const Evaluation& evaluation) const;
  // Masks the strings in messages if the argument holds secrets.
  Evaluation quoting(Evaluation evaluation) const;

 private:
  using Accept = Converted<Value> (*)(const Value& value);
  Converted<Value> accept_from(size_t level, const Value& value) const;

  std::vector<ValueType> containers_;  // The lists and objects, from the outermost one.
  Accept accept_innermost_ = nullptr;  // Checks the innermost type; null accepts any.
  bool allows_null_ = false;
  bool is_credential_ = false;  // The argument's name suggests a credential.
};

}  // namespace alloy::runtime
