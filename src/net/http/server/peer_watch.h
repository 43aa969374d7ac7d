// Finds out whether the client of a request has left. HTTP/2 says so by itself, with the stop of
// the request. In HTTP/1 nobody reads from the connection while a handler works.
#pragma once

#include "net/http/http_message.h"

namespace alloy::net {

// The body reader of an HTTP/1 request also implements this interface.
class PeerWatch {
 public:
  virtual ~PeerWatch() = default;
  virtual bool has_peer_left() const = 0;
};

// Must be called on the strand of the handler. A client that has finished sending counts as gone.
inline bool has_client_left(const ServerRequest& request) {
  const auto* watch = dynamic_cast<const PeerWatch*>(request.body.get());
  return request.stop.stop_requested() || (watch != nullptr && watch->has_peer_left());
}

}  // namespace alloy::net
