// Holds what the spans of a client and a server say about one call between two services.
#pragma once

#include <map>
#include <string>

#include "base/clock.h"

namespace alloy::otelcol::servicegraph {

struct Call {
  std::string sender;
  std::string client;
  std::string server;
  std::string connection_type;
  double client_seconds = 0;
  double server_seconds = 0;
  bool has_failed = false;
  bool is_root = false;  // The server's span has no parent: the client is no service.
  std::string virtual_node;
  std::string peer;
  std::map<std::string, std::string> dimensions;
  SteadyTime expires;
  size_t counted_bytes = 0;  // The call's size as counted by the store.

  size_t text_bytes() const {
    size_t bytes = client.size() + server.size() + peer.size();
    for (const auto& [name, value] : dimensions) bytes += value.size();
    return bytes;
  }
};

}  // namespace alloy::otelcol::servicegraph
