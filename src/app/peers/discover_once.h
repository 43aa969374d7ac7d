// Lets the program itself use a discovery component, for a single look at its targets.
#pragma once

#include <string_view>

#include "base/executor.h"
#include "signals/targets.h"
#include "values/scope.h"

namespace alloy::app {

// Runs the component until it has looked once. `body` are its arguments, in which expressions can
// name the variables. Errors are those of the arguments, or say why it could not look.
Task<Result<TargetList>> discover_once(Executor* executor, std::string_view component,
                                       std::string_view body, Variables variables, StopToken stop);

}  // namespace alloy::app
