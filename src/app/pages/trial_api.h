// Tries log stages and relabelling rules on given lines and labels: /api/v1/logs/try and
// /api/v1/relabel/try. Running components are not affected.
#pragma once

#include <string>

#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"
#include "signals/series.h"

namespace alloy::app {

// Adds the routes below `api`, which ends with a slash.
void add_trial_routes(HttpRouter& router, const std::string& api, SeriesStore& store,
                      const pages::ClientEvaluations& evaluations);

}  // namespace alloy::app
