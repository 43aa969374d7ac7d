// string.format: the directives of Go's fmt package, with its spelling of every error.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "text/evaluation_budget.h"
#include "values/value.h"

namespace alloy::stdlib {

// The format with its directives replaced by the arguments. Never fails: what does not fit is
// written into the result, "%!d(string=a)". The result is incomplete if the budget is spent.
std::string format(std::string_view format, std::span<const Value> arguments,
                   EvaluationBudget& budget);

}  // namespace alloy::stdlib
