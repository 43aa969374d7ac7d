// Many exchanges side by side on one libcurl multi handle, driven by Asio.
#pragma once

#include <functional>
#include <memory>

#include "base/task.h"
#include "net/http/client/exchange.h"

namespace alloy::net {

// Duplicates the descriptor of a socket. Returns a negative number if there is none left.
using CopySocket = std::function<int(int socket)>;
int copy_socket(int socket);

class CurlMulti {
 public:
  // Everything happens on `strand`; call perform() from a coroutine that runs there.
  static std::shared_ptr<CurlMulti> create(AnyExecutor strand, CopySocket copy = copy_socket);
  virtual ~CurlMulti() = default;

  // Runs one exchange to its end and fills in how it ended. Fails only when libcurl can't be used.
  // All exchanges with TLS must have the same context.
  virtual Task<Result<>> perform(std::shared_ptr<Exchange> exchange, StopToken stop) = 0;
};

}  // namespace alloy::net
