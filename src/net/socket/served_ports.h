// Lists the ports on which the servers of this process listen.
#pragma once

#include <string_view>
#include <vector>

#include "net/socket/kept_ports.h"

namespace alloy::net {

// Returns "4317" for "tcp 4317".
std::string port_number_of(const BoundPort& where);

// These functions are defined in kept_ports.cc, which knows of every socket that is bound for a
// server.
std::vector<BoundPort> served_ports();

// Counts the sockets of all processes that listen on a port such as "tcp 4317", on any address.
size_t count_listeners(std::string_view port);

}  // namespace alloy::net
