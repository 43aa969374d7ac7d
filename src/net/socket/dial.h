// Opens connections to what users write: "host:port", "[::1]:port" or "/path/of/a/socket".
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/socket/client_connection.h"

namespace alloy::net {

struct HostPort {
  std::string host;  // Without brackets.
  uint16_t port = 0;
};
// Fails with the kind `invalid` if the port is invalid. `port_usual` is used if the text has none.
Result<HostPort> split_host_port(std::string_view address, uint16_t port_usual);

struct DialOptions {
  std::string address;
  uint16_t port_usual = 0;
  std::optional<TlsClientOptions> tls;
};

// Looks the name up on `blocking`, tries its addresses in turn and, if wanted, shakes hands.
Task<Result<std::unique_ptr<ClientConnection>>> dial(DialOptions options, AnyExecutor blocking,
                                                     SteadyTime deadline, StopToken stop);

}  // namespace alloy::net
