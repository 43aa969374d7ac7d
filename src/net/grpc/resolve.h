// Resolves the name of a target to addresses.
#pragma once

#include <functional>
#include <vector>

#include "base/task.h"
#include "net/grpc/client.h"
#include "net/grpc/target.h"
#include "net/socket/destination.h"

namespace alloy::net::grpc {

// One way to a server.
struct Endpoint {
  Destination destination;
  // The "host:port" that a proxy at the destination should connect to; empty if there is no proxy.
  std::string behind_proxy;
  std::string proxy_authorization;
  bool operator==(const Endpoint&) const = default;
};

// `blocking` tells where names are looked up, if there is one. The way may lead by the proxy that
// the environment names; then it is the proxy that looks the name up.
Task<Result<std::vector<Endpoint>>> resolve_target(Target target, ClientOptions options,
                                                   std::function<AnyExecutor()> blocking);

}  // namespace alloy::net::grpc
