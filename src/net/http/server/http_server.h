// An HTTP server: HTTP/1.1 and HTTP/2 (prior knowledge on plain connections, ALPN over TLS) on one
// port. Slow, silent, oversized and malformed peers are turned away with a counted reason, and can
// hold only bounded memory.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "base/log.h"
#include "base/task.h"
#include "net/http/http_message.h"
#include "net/tls/tls_server_options.h"

namespace alloy::net {

// The reasons for refusing a connection or request.
enum class Rejection : unsigned char {
  too_many_connections,
  tls_handshake,    // This includes plain HTTP sent to a TLS port.
  malformed,        // Not HTTP, or HTTP that could be read in two ways.
  head_too_large,   // The headers are too large; answered with status 431.
  body_too_large,   // The body exceeds its limit; status 413.
  head_timeout,     // The headers came too slowly; answered with status 408.
  body_timeout,     // The body stopped flowing.
  write_timeout,    // The peer takes nothing of the answer.
  too_many_resets,  // HTTP/2 streams opened and cancelled over and over.
  handler_failed,   // The handler threw: a bug of ours, answered 500.
  count_,
};
std::string_view rejection_name(Rejection reason);

// Counters since the start; read them at any time.
struct HttpServerStats {
  std::atomic<uint64_t> connections_total = 0;
  std::atomic<int64_t> connections_open = 0;
  std::atomic<uint64_t> requests_total = 0;
  std::atomic<int64_t> requests_in_flight = 0;
  std::atomic<uint64_t> received_bytes_total = 0;
  std::atomic<uint64_t> sent_bytes_total = 0;
  std::array<std::atomic<uint64_t>, static_cast<size_t>(Rejection::count_)> rejected{};
};

// One answered request, for access logs and metrics.
struct RequestRecord {
  std::string_view method;
  std::string_view path;
  std::string_view remote_address;
  int http_major = 1;
  int status = 0;
  uint64_t response_bytes = 0;
  Duration duration{};
};

struct HttpServerOptions {
  std::string listen_address = "127.0.0.1:0";  // host:port; host may be empty (every address).
  std::optional<TlsServerOptions> tls;
  Logger logger = {};  // Logs certificate files that fail to reload.
  unsigned connections_max = 10'000;
  unsigned streams_max = 250;        // HTTP/2 requests side by side on one connection.
  size_t head_bytes_max = 64 << 10;  // The limit for the request line and headers.
  // The maximum size of a request's body as it is sent; 0 means no limit.
  uint64_t body_bytes_max = 256 << 20;
  Duration head_timeout = 30s;    // From the first byte of a request to the end of its head.
  Duration body_timeout = 30s;    // How long a handler waits for the next byte of a body.
  Duration write_timeout = 30s;   // How long a peer may accept no byte of a response.
  Duration idle_timeout = 5min;   // How long a connection may be idle between requests.
  bool keeps_connections = true;  // Whether HTTP/1.1 connections serve several requests.
  Duration drain_timeout = 5s;    // How long requests in progress may take after a stop.

  // Hooks, called on a connection's strand; they must not block.
  std::function<void(Rejection, std::string_view remote_address, std::string_view detail)>
      on_rejected;
  std::function<void(const RequestRecord&)> on_request;
};

class HttpServer {
 public:
  // Binds and listens; connections wait until run(). Errors read like Go's ("listen tcp
  // 127.0.0.1:80: bind: permission denied").
  static Result<std::unique_ptr<HttpServer>> create(AnyExecutor executor, HttpServerOptions options,
                                                    Handler handler);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  uint16_t port() const;
  // "127.0.0.1:41234": where it really listens.
  std::string address() const;

  // Serves until asked to stop; then takes no more connections, lets requests in progress finish
  // for at most drain_timeout, and leaves nothing running.
  Task<> run(StopToken stop);

  // Answers a request in-process, past any socket, through the same handler.
  Task<ServerResponse> dispatch(ServerRequest request);

  // Sets the TLS options for new connections; none means plain HTTP. Fails without changing
  // anything if the certificates can't be read. Thread-safe.
  Result<> set_tls(std::optional<TlsServerOptions> tls);

  const HttpServerStats& stats() const;

 private:
  struct State;
  explicit HttpServer(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net
