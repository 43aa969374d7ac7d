// Resolves the name of a target to addresses.
#pragma once

#include <functional>
#include <vector>

#include "base/task.h"
#include "net/grpc/client.h"
#include "net/grpc/target.h"
#include "net/socket/destination.h"

namespace alloy::net::grpc {

// One route to a server: directly, or through a proxy.
struct Endpoint {
  Destination destination;
  // The "host:port" that a proxy at the destination should connect to; empty if there is no proxy.
  std::string behind_proxy;
  std::string proxy_authorization;
  bool operator==(const Endpoint&) const = default;
};

// Names are looked up on the executor that `blocking` returns, if it is set. If the environment
// names a proxy for the target, the proxy looks the name up instead.
Task<Result<std::vector<Endpoint>>> resolve_target(Target target, ClientOptions options,
                                                   std::function<AnyExecutor()> blocking);

}  // namespace alloy::net::grpc
