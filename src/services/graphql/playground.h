// A small page for trying GraphQL queries. It only contacts this program.
#pragma once

#include <string>

#include "services/http/http_router.h"

namespace alloy::graphql {

// Adds the page at `path` (".../graphql/playground") and its script and style beside it.
void add_playground_routes(HttpRouter& router, const std::string& path);

}  // namespace alloy::graphql
