// Compiles OTTL's syntax tree into expressions that can be evaluated.
#pragma once

#include "ottl/expression.h"
#include "ottl/function.h"
#include "ottl/text/syntax.h"

namespace alloy::ottl {

struct Warning {
  uint32_t offset = 0;  // The position in the text.
  std::string message;
};

struct Environment {
  Level level = Level::log;
  Dialect dialect = Dialect::statements;
  // Tells whether each path must begin with its context, because the level was inferred from the
  // paths.
  bool needs_context = false;
  // Gets the byte of the text that the error is about: of the innermost part that can't be
  // compiled.
  std::optional<uint32_t>* error_at = nullptr;
  // Gets what Function::find_warning() says of each call.
  std::vector<Warning>* warnings = nullptr;
};

Result<ExpressionPointer> compile_value(const Node& node, const Environment& environment);
// Compiles a condition, which evaluates to a bool or fails.
Result<ExpressionPointer> compile_condition(const Node& node, const Environment& environment);
Result<std::unique_ptr<Call>> compile_call(const Node& node, const Environment& environment);

}  // namespace alloy::ottl
