// Tells what backends have refused, grouped by reason: /api/v1/refused.
#pragma once

#include <string>

#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"

namespace alloy::app {

// Adds the route below `api`, which ends with a slash.
void add_refused_route(HttpRouter& router, const std::string& api, std::string storage_path,
                       const pages::ClientEvaluations& clients,
                       std::function<std::string(std::string)> restate);

}  // namespace alloy::app
