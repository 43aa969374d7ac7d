// One request and its response: the interface between http_client.cc and the transports behind it.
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
  // A function that writes into a buffer of the given size, and returns the number of bytes.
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

  // These fields describe the request.
  std::string method;
  std::string url;          // The URL without user and password.
  std::string host;         // The URL's host, without port and brackets.
  std::string target;       // The URL's path and query.
  std::string address;      // If set, the address to connect to instead of the URL's host.
  std::string unix_socket;  // If set, the socket to connect to instead of the URL's host.
  Headers headers;
  std::string_view body;
  Duration timeout{};  // 0 means no timeout.
  // How long the connection may stay idle.
  Duration idle_timeout = KeepAliveOptions().idle_timeout;
  bool allows_http2 = false;  // Lets libcurl use HTTP/2, on a single-use connection.
  std::shared_ptr<const TlsClientContext>
      tls;  // TLS settings for the server or proxy; null if neither uses TLS.
  std::optional<Url> proxy;
  Headers connect_headers;
  Receiver* receiver = nullptr;
  ExchangeTrace* trace = nullptr;      // Null if no trace is needed.
  std::shared_ptr<Throttle> throttle;  // Paces reading the body; may be null.
  bool wants_peer_address = false;     // Report the peer's address on success too.
  // If set, gets each new socket and returns the descriptor to use for it.
  std::function<int(int socket)> on_socket;

  // These fields describe the result.
  int curl_code = 0;
  int os_error = 0;
  long proxy_status = 0;   // The proxy's HTTP status for CONNECT.
  int handshakes = 0;      // The number of TLS handshakes that have begun.
  int socket_error = 0;    // The errno of a socket that could not be had.
  long verify_result = 0;  // OpenSSL's X509_V_ERR_*.
  bool timed_out = false;  // The whole exchange timed out, not just connecting.
  bool stopped = false;
  std::string detail;         // libcurl's error message.
  std::string peer_address;   // The first address tried, such as "127.0.0.1:80".
  std::string local_address;  // The local address of the connection, if there was one.
};

}  // namespace alloy::net
