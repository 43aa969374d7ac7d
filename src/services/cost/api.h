// Serves what is sent, and what a remedy would save and break: /api/v1/cost.
#pragma once

#include "services/cost/cluster_rows.h"
#include "services/cost/meter.h"
#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"

namespace alloy::cost {

// Adds the routes below `api`, which ends with a slash. The references outlive the server.
void add_routes(HttpRouter& router, const std::string& api, Meter& meter, ClusterRows& cluster,
                const pages::ClientEvaluations& evaluations);

// Answers any cost request for this node alone. It takes a moment for a million series.
Result<net::ServerResponse> answer(Meter& meter, pages::ClientEvaluations::Text request);

}  // namespace alloy::cost
