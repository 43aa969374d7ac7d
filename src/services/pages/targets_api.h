// Serves the scraped and the discovered targets: /api/v1/targets and /api/v1/discovery.
#pragma once

#include <functional>
#include <string>

#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"
#include "services/pages/program_state.h"
#include "services/scraped_targets.h"

namespace alloy::pages {

struct TargetsApi {
  ProgramWatch& watch;
  const ScrapedTargets& targets;
  std::function<const ComponentDirectory*(std::string_view id)> directory_of;
  std::function<std::string(std::string)> restate = nullptr;  // See ListQuery::restate.

  // Adds the routes below `api`, which ends with a slash.
  void add_routes(HttpRouter& router, const std::string& api,
                  const ClientEvaluations& clients) const;
};

}  // namespace alloy::pages
