// Every target that was found, also those that rules have dropped: /api/v1/discovery.
#pragma once

#include <functional>
#include <string>

#include "services/http/http_router.h"
#include "services/pages/client_evaluations.h"
#include "services/pages/program_state.h"

namespace alloy::pages {

struct DiscoveryApi {
  ProgramWatch& watch;
  std::function<const ComponentDirectory*(std::string_view id)> directory_of;
  std::function<std::string(std::string)> restate = nullptr;  // Masks an answer before it is shown.

  // Adds the routes below `api`, which ends with a slash.
  void add_routes(HttpRouter& router, const std::string& api,
                  const ClientEvaluations& clients) const;
};

}  // namespace alloy::pages
