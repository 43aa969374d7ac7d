// One request and its answer on the wire: what http_client.cc and the clients behind it tell each
// other.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/duration.h"
#include "net/http/client/http_client_options.h"
#include "net/http/http_message.h"
#include "net/socket/throttle.h"
#include "net/url.h"

namespace alloy::net {

struct ExchangeTrace;
class TlsClientContext;

// Gets the answer piece by piece. Returning false ends the exchange.
class Receiver {
 public:
  virtual ~Receiver() = default;
  // A line of the head without its line end; the empty line ends the head.
  virtual bool receive_head_line(std::string_view line) = 0;
  virtual bool receive_body(std::string_view piece) = 0;
  // Writes bytes to a place of this size, and returns how many.
  using Fill = std::function<size_t(char*, size_t)>;
  // Like receive_body(), but `fill` writes up to `size` bytes straight to where the receiver keeps
  // them. A receiver that has no such place doesn't call it.
  virtual bool receive_body_in_place(size_t /*size*/, const Fill& /*fill*/) { return true; }
  // Tells whether the body must wait until the exchange's throttle opens.
  virtual bool is_held() const { return false; }
};

struct Exchange {
  // Tells whether the request announces a body, if only an empty one.
  bool has_body() const {
    return !body.empty() || method == "POST" || method == "PUT" || method == "PATCH";
  }

  // The request.
  std::string method;
  std::string url;          // Without user and password.
  std::string host;         // Its host, without port and brackets.
  std::string target;       // Its path and query.
  std::string address;      // To connect to in place of the URL's host; empty: none.
  std::string unix_socket;  // The path to connect to in place of the URL's host; empty: none.
  Headers headers;
  std::string_view body;
  Duration timeout{};                                       // 0: none.
  Duration idle_timeout = KeepAliveOptions().idle_timeout;  // For the connection, afterwards.
  bool allows_http2 = false;  // For libcurl, whose connection is then used only once.
  std::shared_ptr<const TlsClientContext>
      tls;  // For the server or the proxy; null if neither has it.
  std::optional<Url> proxy;
  Headers connect_headers;
  Receiver* receiver = nullptr;
  ExchangeTrace* trace = nullptr;      // Null if no trace is needed.
  std::shared_ptr<Throttle> throttle;  // May be null.
  bool wants_peer_address = false;     // Not only if something fails.
  // Gets each new socket, and says which number it is to have; may be empty.
  std::function<int(int socket)> on_socket;

  // The result.
  int curl_code = 0;
  int os_error = 0;
  long proxy_status = 0;   // The answer to CONNECT.
  int handshakes = 0;      // The number of those that have begun.
  int socket_error = 0;    // The errno of a socket that could not be had.
  long verify_result = 0;  // OpenSSL's X509_V_ERR_*.
  bool timed_out = false;  // The whole exchange, not just connecting.
  bool stopped = false;
  std::string detail;         // libcurl's own words.
  std::string peer_address;   // The first one tried, "127.0.0.1:80".
  std::string local_address;  // The local address of the connection, if there was one.
};

}  // namespace alloy::net
