// Lets the program itself run a discovery component once, to get its targets.
#pragma once

#include <string_view>

#include "base/executor.h"
#include "signals/targets.h"
#include "values/scope.h"

namespace alloy::app {

// Runs the component until its first lookup is done. `body` has its arguments, whose expressions
// can use `variables`. Fails if the arguments are invalid or the lookup fails.
Task<Result<TargetList>> discover_once(Executor* executor, std::string_view component,
                                       std::string_view body, Variables variables, StopToken stop);

}  // namespace alloy::app
