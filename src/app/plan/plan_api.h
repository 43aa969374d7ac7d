// POST /-/reload/plan: what a reload with the files in the request would do. Its path begins with
// that of a reload, so every filter of `auth` that covers reloads covers it too.
#pragma once

#include "app/output/masked_source.h"
#include "app/reference_mask.h"
#include "components/shared/outgoing/storage/stored_data.h"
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
  const std::unique_ptr<runtime::Controller>& controller;  // Set before the first request.
  FindSchema find_schema;
  runtime::ValidateOptions validation;
  std::string storage_path;
  Executor& executor;
  const outgoing::StoredData& stored;
  const ReferenceMask* references = nullptr;
  // The converter is null unless the configuration is in another program's format.
  std::function<Result<runtime::ConfigSource>(const syntax::Source&)> convert = nullptr;
};

enum class Asker : bool { anybody, owner };
using OwnerWork = Result<net::ServerResponse> (*)(pages::ClientEvaluations::Text text, Asker asker,
                                                  const PlanContext& context,
                                                  EvaluationBudget& budget);
// Answers a command of the program's own user through the storage folder (owner_proof.h).
net::Handler owner_handler(const PlanContext& context, const pages::ClientEvaluations& evaluations,
                           OwnerWork work);

// Adds the routes for `alloy plan` and `alloy eval`.
void add_routes(HttpRouter& router, const pages::ClientEvaluations& evaluations,
                const PlanContext& context);

}  // namespace alloy::app::plan
