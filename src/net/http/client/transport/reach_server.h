// Opens the connection for an exchange, directly or through its proxy.
#pragma once

#include <memory>
#include <string>

#include "net/http/client/exchange.h"
#include "net/socket/socket_stream.h"

namespace alloy::net {

// TLS offers `protocols`, in the format of ALPN. `exchange` and `url` must outlive the task.
Task<Result<std::shared_ptr<SocketStream>>> reach_server(const Exchange* exchange, const Url* url,
                                                         std::string protocols, SteadyTime deadline,
                                                         StopToken stop);

}  // namespace alloy::net
