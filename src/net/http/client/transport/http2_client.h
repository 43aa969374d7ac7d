// Sends requests to the servers that speak HTTP/2, on connections that all requests share.
//
// libcurl could do that too. But it can't ping a connection that has gone silent, and it works
// through all requests of a connection for each packet that arrives.
#pragma once

#include <memory>

#include "base/task.h"
#include "net/http/client/exchange.h"
#include "net/url.h"

namespace alloy::net {

class Http2Client {
 public:
  enum class Done : unsigned char {
    answered,
    needs_http1,  // The server doesn't offer HTTP/2, and has not worked on the request.
  };

  // Everything happens on `strand`; call perform() from a coroutine that runs there. The destructor
  // may run anywhere, and closes the connections.
  static std::shared_ptr<Http2Client> create(AnyExecutor strand, KeepAliveOptions keep_alive);
  virtual ~Http2Client() = default;

  // Sends the request and gives the answer to the exchange's receiver. Without TLS, the server is
  // expected to speak HTTP/2. A proxy must be one for plain HTTP. `url` must outlive the task.
  virtual Task<Result<Done>> perform(std::shared_ptr<Exchange> exchange, const Url* url,
                                     StopToken stop) = 0;
};

}  // namespace alloy::net
