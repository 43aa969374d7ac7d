// The GraphQL endpoint of the program, <ui>/graphql, and the page to try it.
#pragma once

#include <functional>

#include "base/clock.h"
#include "base/executor.h"
#include "services/graphql/program_query.h"
#include "services/http/http_router.h"

namespace alloy::graphql {

struct ApiOptions {
  bool is_enabled = false;
  bool has_playground = false;  // Serves the playground, if the API is enabled.
  BuildDetails build;
};

// One request, as GET and POST bring it. `variables` is JSON, or empty.
struct ApiRequest {
  std::string query;
  std::string operation;
  std::string variables;
};

struct Answer {
  int status = 200;
  std::string json;
};

// Reads, checks and runs a request.
Answer answer_api_request(const ApiRequest& api_request, const ProgramView& program, Clock& clock);

struct Api {
  std::function<ProgramView()> view;  // Returns the program's current state.
  Executor& executor;
  Clock& clock;
  StopToken closing = {};  // Cancels the queries that wait for their turn.

  void add_routes(HttpRouter& router, const std::string& base, bool has_playground) const;
};

}  // namespace alloy::graphql
