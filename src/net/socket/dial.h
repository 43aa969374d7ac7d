// Opens connections to what users write: "host:port", "[::1]:port" or "/path/of/a/socket".
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/address.h"
#include "net/socket/client_connection.h"

namespace alloy::net {

struct DialOptions {
  std::string address;
  uint16_t port_usual = 0;
  std::optional<TlsClientOptions> tls;
};

// Resolves the name on `blocking`, connects to the first address that answers, and does the TLS
// handshake if one is configured.
Task<Result<std::unique_ptr<ClientConnection>>> dial(DialOptions options, AnyExecutor blocking,
                                                     SteadyTime deadline, StopToken stop);

}  // namespace alloy::net
