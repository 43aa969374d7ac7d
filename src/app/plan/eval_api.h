// POST /-/reload/eval: the value of an expression in the running configuration, for its owner.
#pragma once

#include "app/plan/plan_api.h"

namespace alloy::app::plan {

inline constexpr std::string_view eval_path = "/-/reload/eval";

void add_eval_route(HttpRouter& router, const PlanContext& context,
                    const pages::ClientEvaluations& evaluations);

// Returns the value as it is written in the language, without its secrets.
Result<std::string> evaluate_to_text(std::string_view expression, const Scope& scope,
                                     EvaluationBudget& budget);

}  // namespace alloy::app::plan
