// Serves what the sent series and lines cost, and what a rule would save: /api/v1/cost.
#pragma once

#include <string>

#include "services/cost_meter.h"
#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"

namespace alloy::pages {

// All members outlive the server.
struct CostApi {
  CostMeter& meter;
  const SeriesStore& store;

  // Adds the routes below `api`, which ends with a slash.
  void add_routes(HttpRouter& router, const std::string& api,
                  const ClientEvaluations& evaluations) const;

  // These answer the parameters of a URL. They take a moment for a million series.
  net::ServerResponse list(std::string_view query) const;
  net::ServerResponse try_rule(std::string_view query) const;
};

}  // namespace alloy::pages
