// Endpoints that take each record as the body of a POST request.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/outgoing/transport.h"
#include "net/http/client/http_client.h"

namespace alloy::outgoing {

// Returns a retryable error if a redirect (to a proxy's login page, for example) has dropped the
// request's body. The endpoint then hasn't seen the data, whatever the status is.
Result<> check_not_diverted(const net::Response& response);

// Returns the first line of a response body, shortened for an error message.
std::string first_line(std::string_view body);

// Implements the protocol-specific parts of sending over HTTP.
class HttpObserver : public SendObserver {
 public:
  // Gives the request of an attempt its body, and may change its URL and headers.
  virtual void prepare(const Transport::Attempt& attempt, net::Request& request) const = 0;
  // Interprets a response, or returns nothing if the HTTP status decides. It may remove items from
  // the record, so that only the remaining ones count as sent or refused.
  virtual std::optional<Answer> review(queue::Record&, const net::Response&) { return {}; }
};

// Changes a request right before it is sent, for example to add credentials or choose an address.
// It may be called concurrently from any thread. The request is retried after a failure.
using RequestPreparation = std::function<Task<Result<>>(net::Request* request, StopToken stop)>;

class Destination final : public Transport {
 public:
  Task<Answer> send(Attempt attempt, StopToken stop) const override;
  SendObserver& listener() const override { return *observer; }

  std::shared_ptr<net::HttpClient> client;
  std::string url;
  net::Headers headers;
  Duration timeout = 30s;
  bool retry_on_429 = true;
  bool announces_retries = true;  // Sends the header Retry-Attempt.
  std::shared_ptr<HttpObserver> observer;
  std::vector<RequestPreparation> preparations;  // Applied to each request in this order.

 private:
  Answer judge(const net::Response& response) const;
};

}  // namespace alloy::outgoing
