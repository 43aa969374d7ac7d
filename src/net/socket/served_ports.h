// Lists the ports on which the servers of this process listen.
#pragma once

#include <vector>

#include "net/socket/kept_ports.h"

namespace alloy::net {

// It is defined in kept_ports.cc, which knows of every socket that is bound for a server.
std::vector<BoundPort> served_ports();

}  // namespace alloy::net
