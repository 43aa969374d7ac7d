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

// Looks the name up on `blocking`, takes the address that answers first and, if wanted, shakes
// hands.
Task<Result<std::unique_ptr<ClientConnection>>> dial(DialOptions options, AnyExecutor blocking,
                                                     SteadyTime deadline, StopToken stop);

}  // namespace alloy::net
