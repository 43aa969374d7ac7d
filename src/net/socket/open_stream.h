// Opens client connections: finds a reachable address, tunnels through a proxy, and does the TLS
// handshake.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "net/http/http_message.h"
#include "net/socket/destination.h"
#include "net/socket/socket_stream.h"

namespace alloy::net {

struct OpenOptions {
  // The "host:port" that a proxy at the destination should connect to; empty if there is no proxy.
  std::string behind_proxy;
  Headers proxy_headers;
  std::shared_ptr<const TlsClientContext> tls;  // Null means no TLS.
  std::string host;                             // The name for SNI and verification.
  std::string protocols;                        // The protocols to offer, in ALPN's format.
};

struct Opened {
  enum class Stage : uint8_t { connecting, passing_proxy, shaking_hands };

  // Errors read like Go's ("dial tcp 127.0.0.1:1: connect: connection refused"). Their kinds are
  // timeout, stopped, invalid and failed.
  Result<std::shared_ptr<SocketStream>> stream;
  size_t destination = 0;  // The index of the destination that answered or that the error is about.
  Stage stage = Stage::connecting;
  bool is_refused = false;  // The connection was refused.
};

// Tries the destinations in their order. The next one is tried as soon as one has failed, or has
// been silent for a moment (RFC 8305); the first that succeeds is taken. The stream belongs to the
// caller's strand.
Task<Opened> open_stream(std::vector<Destination> destinations, OpenOptions options,
                         SteadyTime deadline, StopToken stop);

}  // namespace alloy::net
