// Lets open connections follow a port that a reload passes from one source to another. A sender
// without acknowledgements would lose what it writes until it notices a close.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "net/socket/kept_ports.h"
#include "net/tls/tls_server_options.h"

namespace alloy::net {

class SocketStream;

struct PassedConnection {
  std::shared_ptr<SocketStream> stream;
  std::optional<TlsServerOptions> tls;  // The TLS options the connection was accepted with.
};

// These functions are defined in kept_ports.cc, since connections are kept together with their
// port.

std::optional<BoundPort> listening_port_of(int descriptor);
// Tells whether KeptPorts::keep() holds the port for another source.
bool is_changing_hands(const BoundPort& where);
// Closes the connection unless the port is changing hands.
void keep_connection(const BoundPort& where, PassedConnection connection);
// Returns the connections that were kept for this listening socket.
std::vector<PassedConnection> take_connections(int listener);

}  // namespace alloy::net
