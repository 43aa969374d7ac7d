// Sends plain GET and POST requests to known addresses, and POST requests through TLS, which is
// what most scrapes and deliveries are. libcurl could do that too, but it takes several times as
// much processor time for small ones, and copies the bodies of large ones.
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

// Requests to equal servers share connections.
struct Http1Server {
  boost::asio::ip::tcp::endpoint address;  // Without TLS, this alone identifies the server.
  std::string name;
  std::shared_ptr<const TlsClientContext> tls;

  bool operator==(const Http1Server&) const = default;
};

// What is sent, and where. It can be sent any number of times.
struct Http1Request {
  Http1Server server;
  // With TLS, `exchange` and `url` say how to reach the server. The caller owns them.
  const Exchange* exchange = nullptr;
  const Url* url = nullptr;
  std::string head;
  std::string_view body;    // Points to the exchange's body.
  bool is_by_name = false;  // The URL's host had this address a while ago.
};

struct Http1Outcome {
  Result<> result;
  bool is_sent = false;  // The server may have received part of the request.
};

// Tells whether this client can send a request without TLS, once the address is known.
bool is_plain(const Exchange& exchange, const Url& url);
// Builds a request without TLS. Returns nothing if the server's address isn't known.
std::optional<Http1Request> http1_request(const Exchange& exchange, const Url& url,
                                          const KnownServers& servers);

// Builds a request if it has a body and goes to a TLS server without a proxy; else nothing.
std::optional<Http1Request> https1_request(const Exchange& exchange, const Url& url);

// Keeps connections alive for later requests. From any strand.
class Http1Client {
 public:
  static std::unique_ptr<Http1Client> create(AnyExecutor executor, Duration idle_timeout);
  virtual ~Http1Client() = default;

  // Sends the request and gives the answer to the receiver; both must outlive the task. Succeeds,
  // too, if the receiver refuses the rest or the answer ends within its head. A timeout of 0 is
  // none.
  virtual Task<Http1Outcome> perform(const Http1Request* request, Receiver* receiver,
                                     Duration timeout, StopToken stop) = 0;
};

}  // namespace alloy::net
