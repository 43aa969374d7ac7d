// Tells what backends have refused, grouped by reason: /api/v1/refused.
#pragma once

#include <string>

#include "base/executor.h"
#include "services/http/http_router.h"

namespace alloy::app {

// Adds the route below `api`, which ends with a slash. The folders are read on `blocking`.
void add_refused_route(HttpRouter& router, const std::string& api, std::string storage_path,
                       const AnyExecutor& blocking,
                       std::function<std::string(std::string)> restate);

}  // namespace alloy::app
