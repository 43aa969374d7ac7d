// Lets a guard see how a local value was put together, so that it notices a part that is missing.
#pragma once

#include <memory>
#include <string_view>

#include "syntax/ast.h"
#include "values/capsule.h"
#include "values/scope.h"

namespace alloy {

// A scope that offers definitions has this variable, which no expression can spell. The name of a
// local value follows it in the path.
inline constexpr std::string_view local_definitions_name = "local definitions";

struct LocalDefinition final : Capsule {
  std::string_view type_name() const override { return "definition"; }

  syntax::FilePointer file;  // It owns the expression.
  const syntax::Expression* expression = nullptr;
  std::shared_ptr<const Scope> scope;
};

}  // namespace alloy
