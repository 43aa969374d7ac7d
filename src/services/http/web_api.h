// The JSON API below <ui>/api/v0/web/ that the UI is made of: components, modules and peers.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/memory/memory_budget.h"
#include "component/directory.h"
#include "services/http/http_router.h"

namespace alloy::pages {
struct ClientEvaluations;
}

namespace alloy {

// A member of the cluster. Without clustering, this process is the only one.
struct Peer {
  std::string name;
  std::string address;
  bool is_self = false;
  std::string state;  // "viewer", "participant" or "terminating".
  double share = 0;   // The share of the cluster's work, from 0 to 1.
  // The peer has lately reported a configuration that differs from this node's.
  bool has_other_configuration = false;
};

// The JSON of all components of the root module, and of the peers.
std::string components_json(const ComponentDirectory* directory);
std::string peers_json(const std::vector<Peer>& peers);

struct WebApi {
  // Returns null until there are components.
  std::function<const ComponentDirectory*()> components;
  // The components of the remote configuration. Their ids begin with "remotecfg/", which can be
  // omitted for components outside modules.
  std::function<const ComponentDirectory*()> remote_components;
  std::function<std::vector<Peer>()> peers;
  MemoryBudget* memory = nullptr;

  // Adds the endpoints below `base` ("/ui", "" for the root).
  void add_routes(HttpRouter& router, const std::string& base,
                  const pages::ClientEvaluations& clients) const;
};

}  // namespace alloy
