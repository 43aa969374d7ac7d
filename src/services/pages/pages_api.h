// The API below <ui>/api/v1/ that the pages are made of; docs/http-api.md describes it.
#pragma once

#include <string>

#include "services/http/http_router.h"
#include "services/http/web_api.h"
#include "services/pages/client_evaluations.h"
#include "services/pages/program_state.h"

namespace alloy::pages {

struct PagesApi {
  std::string version;
  WallTime started{};
  ProgramWatch& watch;
  RecentLog* log = nullptr;  // The log may be null.
  std::function<const ComponentDirectory*(std::string_view id)> directory_of;
  std::function<std::vector<Peer>()> peers;
  bool is_clustered = false;
  const Cluster* cluster = nullptr;        // The cluster may be null.
  std::function<std::string()> last_load;  // Returns the last load's result as JSON; optional.
  Clock& clock;
  // Ends all streams at shutdown, since the server waits for open responses.
  StopToken closing;
  std::function<std::string(std::string)> restate = nullptr;  // See ListQuery::restate.

  // Adds the routes below `api`, which ends with a slash.
  void add_routes(HttpRouter& router, const std::string& api,
                  const ClientEvaluations& clients) const;
};

}  // namespace alloy::pages
