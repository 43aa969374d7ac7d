// Parses the target of a client. It accepts the same names as Go's client.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net::grpc {

struct Target {
  std::string unix_socket;  // If set, a path or a NUL and an abstract name; replaces the host.
  std::string host;         // An IPv6 address has no brackets.
  uint16_t port = 0;
  std::string authority;  // The default name of the server.
};

// "host:port", "dns:host:port", "dns:///host:port", "dns://server/host",
// "passthrough:///host:port", "unix:path", "unix:///path", "unix-abstract:name". Without a port it
// is 443. Kind invalid.
Result<Target> parse_target(std::string_view text);

}  // namespace alloy::net::grpc
