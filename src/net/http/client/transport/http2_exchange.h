// Carries one exchange over an HTTP/2 connection.
#pragma once

#include <memory>

#include "base/clock.h"
#include "net/http/client/exchange.h"
#include "net/url.h"

namespace alloy::net {

class Http2ClientSession;

struct Http2Outcome {
  // The result is also a success if the receiver refuses the rest of the response.
  Result<> result;
  bool is_unprocessed = false;  // The server has never looked at the request.
  bool needs_http1 = false;     // The server wants the request again in HTTP/1.1.
};

// Sends the request and gives the answer to the exchange's receiver. It runs on the session's
// strand, and `url` must outlive it.
Task<Http2Outcome> exchange_over(std::shared_ptr<Http2ClientSession> session,
                                 std::shared_ptr<Exchange> exchange, const Url* url,
                                 SteadyTime deadline, StopToken stop);

}  // namespace alloy::net
