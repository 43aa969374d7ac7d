// The HTTP server's own metrics: the number of clients and refused connections.
#pragma once

#include <functional>

#include "base/metrics.h"
#include "net/http/server/http_server.h"

namespace alloy {

// `stats` gives null as long as there is no server.
void register_http_server_metrics(MetricRegistry& registry,
                                  std::function<const net::HttpServerStats*()> stats);

}  // namespace alloy
