// The client for all outgoing HTTP. One instance for one set of options: it keeps its connections
// alive, runs any number of requests side by side without a thread each, and speaks HTTP/1.1 and
// (over TLS) HTTP/2. Plain requests go their own short way (http1_client.h), and so does HTTP/2
// (http2_client.h). All others go through libcurl, which is loaded when the first of them needs it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/duration.h"
#include "base/error.h"
#include "base/task.h"
#include "net/http/client/http_client_options.h"
#include "net/http/http_message.h"
#include "net/socket/throttle.h"

namespace alloy::net {

struct ExchangeTrace;

struct Response {
  int status = 0;
  std::string status_line;  // "404 Not Found", as the server spelled it.
  int http_major = 1;
  Headers headers;
  std::string body;        // The decoded body; empty if the request sends it elsewhere.
  uint64_t wire_size = 0;  // The size of the body as it came, before decoding.
  // The status of a redirect after which the request went on as GET, without its body; 0 if there
  // was none.
  int body_lost_at = 0;

  bool is_success() const { return status >= 200 && status < 300; }
};

// This decides how the client treats compressed bodies.
enum class Decoding : unsigned char {
  none,       // Asks for no compression, and decodes nothing.
  gzip,       // Asks for gzip and decodes it, like Go's client.
  gzip_zstd,  // Accepts gzip and zstd.
  // Asks for gzip and decodes only the exact encoding "gzip"; an empty body then fails too.
  gzip_strict,
};

struct Request {
  std::string method = "GET";
  std::string url;
  std::string address;  // If set, the address to connect to instead of the URL's host.
  Headers headers;
  std::string_view body;   // Must stay valid until fetch() returns.
  Duration timeout = 30s;  // Covers all from the OAuth2 token to the last byte; 0: no limit.
  // Limits the decoded response; a larger one fails (full). 0 means no limit with on_body, and
  // otherwise 512 MiB.
  size_t body_size_max = 256 << 20;
  // Truncates a response beyond `body_size_max` instead of failing. See expect_receipt().
  bool cuts_body = false;
  Decoding decoding = Decoding::gzip;
  // If true, a successful response may contain errors, so credentials are masked there too.
  bool success_has_errors = false;
  // Receives the decoded body instead of Response::body. It is cleared first and keeps its memory.
  // Borrowed until fetch() returns.
  std::string* into = nullptr;
  // For bodies that never end or are not worth keeping: gets each decoded piece in place of
  // Response::body. An error ends the transfer and becomes fetch()'s. Called on the client's
  // strand; must not block.
  std::function<Result<>(std::string_view)> on_body;
  // Receives the trace of the last HTTP exchange. It is borrowed until fetch() has returned.
  ExchangeTrace* trace = nullptr;
  // Called once with the final head (status, headers), before any of the body.
  std::function<Result<>(const Response&)> on_head;
  // Decides when more of the body may be read; null means always.
  std::shared_ptr<Throttle> throttle;

  // For requests that send data, many at once: a long response is truncated, so its status still
  // counts. `further_bytes` makes room for responses that report on each item.
  void expect_receipt(size_t further_bytes = 0) {
    body_size_max = std::min(body_size_max, (size_t{1} << 20) + further_bytes);
    cuts_body = true;
  }
};

class HttpClient {
 public:
  // Checks the options; reads no file and opens no connection yet.
  static Result<std::unique_ptr<HttpClient>> create(AnyExecutor executor,
                                                    HttpClientOptions options);
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Sends a request and waits for the whole answer; every status is an answer. Errors read like
  // those of Go's client (`Get "http://x": dial tcp 1.2.3.4:80: connect: connection refused`);
  // while the body is being read they come without the URL in front ("unexpected EOF", "context
  // deadline exceeded"). Kinds: timeout, stopped, full (body_size_max), invalid (URL, options),
  // failed. From any strand; `stop` ends it at once.
  Task<Result<Response>> fetch(Request request, StopToken stop);

  const HttpClientOptions& options() const;

 private:
  struct State;
  explicit HttpClient(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net
