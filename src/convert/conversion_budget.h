// The budget of a translation, which compiles patterns and expands the aliases of YAML.
#pragma once

#include "text/evaluation_budget.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::convert {

// The thread charges it while it exists. The limits are those of `alloy validate`.
struct ConversionBudget {
  EvaluationBudget budget{{.steps = 200'000'000, .bytes = uint64_t{1} << 30}};
  ThreadBudget charged{&budget};
  KeptPatterns patterns;
};

}  // namespace alloy::convert
