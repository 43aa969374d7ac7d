// Tries log stages and relabelling rules on given lines and labels: /api/v1/logs/try and
// /api/v1/relabel/try. Running components are not affected.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "services/http/http_router.h"
#include "signals/series.h"

namespace alloy::app {

// Adds the routes below `api`, which ends with a slash. What is tried runs on `blocking`.
void add_trial_routes(HttpRouter& router, const std::string& api, SeriesStore& store, Clock& clock,
                      const AnyExecutor& blocking);

}  // namespace alloy::app
