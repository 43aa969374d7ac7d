// Opens the connections of a client.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/task.h"
#include "net/grpc/wire.h"
#include "net/http/client/http_client_options.h"

namespace alloy::net::grpc {

// The destination of a connection.
struct Endpoint {
  std::string address;  // An IP address, or
  uint16_t port = 0;
  std::string unix_socket;  // a path, or an abstract name behind a zero.
  // The "host:port" that a proxy at that address should connect to; empty if there is no proxy.
  std::string behind_proxy;
  std::string proxy_authorization;
  bool operator==(const Endpoint&) const = default;
};

struct DialOptions {
  std::optional<TlsClientOptions> tls;
  std::string server_name;  // To ask for and to verify.
  std::string user_agent;   // For a proxy.
};

// On the strand of the coroutine that calls it. Errors read like those of Go's client.
Task<Result<std::unique_ptr<Wire>>> dial(Endpoint endpoint, DialOptions options, Duration timeout);

}  // namespace alloy::net::grpc
