// Addresses to listen on, and sockets bound to them; errors read like Go's ("listen tcp
// 127.0.0.1:80: bind: permission denied").
#pragma once

#include <string>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>

#include "base/error.h"
#include "base/task.h"

namespace alloy::net {

// `address` is host:port. As in Go, no host, 0.0.0.0 and [::] all mean every address of both
// families. Accepted connections are kept alive.
Result<boost::asio::ip::tcp::acceptor> listen_tcp(const AnyExecutor& executor,
                                                  const std::string& address);
// Connections on a unix socket are served like those of TCP, so its acceptor has the same type.
Result<boost::asio::ip::tcp::acceptor> listen_unix(const AnyExecutor& executor,
                                                   const std::string& path);
Result<boost::asio::ip::udp::socket> bind_udp(const AnyExecutor& executor,
                                              const std::string& address);

// Tells whether KeptPorts holds this listening socket, with all that has arrived, for another
// server.
bool is_kept_for_successor(int socket);

// Makes the system notice a peer that has vanished, and keeps the entries of firewalls alive. Every
// TCP socket needs it.
void keep_alive(int socket);

// Returns "127.0.0.1:80" or "[::1]:80". An IPv4-mapped address is shown as IPv4.
std::string endpoint_text(const boost::asio::ip::address& address, uint16_t port);

}  // namespace alloy::net
