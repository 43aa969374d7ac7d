// Lets open connections follow a port that a reload passes from one source to another. A sender
// without acknowledgements would lose what it writes until it notices a close.
#pragma once

#include <optional>
#include <vector>

#include "net/socket/kept_ports.h"

namespace alloy::net {

// These functions are defined in kept_ports.cc, since connections are kept together with their
// port.

std::optional<BoundPort> listening_port_of(int descriptor);
// Tells whether KeptPorts::keep() holds the port for another source.
bool is_changing_hands(const BoundPort& where);
// Takes over the descriptor, and closes it unless the port is changing hands.
void keep_connection(const BoundPort& where, int connection);
// Returns the descriptors of the connections that were kept for this listening socket.
std::vector<int> take_connections(int listener);

}  // namespace alloy::net
