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
// A plan checks the new text, and then evaluates it and the one in force with all their modules.
// The commands wait longer than this time.
inline constexpr pages::ClientEvaluations::Rules plan_rules = {
    .limits = {.steps = 20'000'000, .bytes = 128 << 20},
    .time_max = 20s,
    .body_bytes_max = 8 << 20};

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
