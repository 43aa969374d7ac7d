// Sends plain GET and POST requests to known addresses, which is what most scrapes and deliveries
// within a cluster are. libcurl could do that too, but it takes several times as much processor
// time for small ones, and copies the bodies of large ones.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <boost/asio/ip/tcp.hpp>

#include "base/task.h"
#include "net/http/client/exchange.h"
#include "net/socket/known_servers.h"
#include "net/url.h"

namespace alloy::net {

// The body is that of the exchange.
struct Http1Request {
  boost::asio::ip::tcp::endpoint server;
  std::string head;
  bool is_by_name = false;  // The URL's host had this address a while ago.

  // The result: whether the server may have got something.
  bool is_sent = false;
};

// Tells whether a request is one of those, as soon as the server's address is known.
bool is_plain(const Exchange& exchange, const Url& url);
// Returns a plain request. None if the server's address isn't known.
std::optional<Http1Request> http1_request(const Exchange& exchange, const Url& url,
                                          const KnownServers& servers);

// Keeps connections alive for later requests.
class Http1Client {
 public:
  // Everything happens on `strand`; call perform() from a coroutine that runs there.
  static std::unique_ptr<Http1Client> create(AnyExecutor strand, Duration idle_timeout);
  virtual ~Http1Client() = default;

  // Sends the request, which must outlive the task, and gives the answer to the exchange's
  // receiver. Succeeds, too, if the receiver refuses the rest or the answer ends within its head.
  virtual Task<Result<>> perform(std::shared_ptr<Exchange> exchange, Http1Request* request,
                                 StopToken stop) = 0;
};

}  // namespace alloy::net
