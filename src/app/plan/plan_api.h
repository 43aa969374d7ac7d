// POST /-/reload/plan: what a reload with the files in the request would do. Its path begins with
// that of a reload, so every filter of `auth` that covers reloads covers it too.
#pragma once

#include "app/output/masked_source.h"
#include "runtime/controller.h"
#include "runtime/validation/validate.h"
#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"

namespace alloy::app::plan {

inline constexpr std::string_view plan_path = "/-/reload/plan";

struct PlanContext {
  // It is called for each request, and what it returns outlives the router.
  std::function<runtime::Controller*()> controller;
  FindSchema find_schema;
  runtime::ValidateOptions validation;
  std::string storage_path;
  Executor& executor;
};

void add_plan_route(HttpRouter& router, PlanContext context,
                    const pages::ClientEvaluations& evaluations);

}  // namespace alloy::app::plan
