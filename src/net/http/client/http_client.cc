#include "net/http/client/http_client.h"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/strand.h"
#include "base/text.h"
#include "net/address.h"
#include "net/http/client/answer_receiver.h"
#include "net/http/client/authorization.h"
#include "net/http/client/echoed_credentials.h"
#include "net/http/client/exchange.h"
#include "net/http/client/exchange_error.h"
#include "net/http/client/in_memory.h"
#include "net/http/client/oauth2.h"
#include "net/http/client/proxy.h"
#include "net/http/client/repeated_requests.h"
#include "net/http/client/transport/curl_multi.h"
#include "net/http/client/transport/http1_client.h"
#include "net/http/client/transport/http2_client.h"
#include "net/tls/tls_client_context.h"
#include "net/tls/tls_material.h"
#include "net/url.h"

namespace alloy::net {
namespace asio = boost::asio;

namespace {

constexpr int redirects_max = 10;

// "Get" for "GET": how Go names the operation in an error.
std::string operation_name(std::string_view method) {
  std::string name(method);
  for (size_t i = 1; i < name.size(); ++i) {
    if (name[i] >= 'A' && name[i] <= 'Z') name[i] = static_cast<char>(name[i] + 32);
  }
  return name;
}

std::unexpected<Error> url_error(std::string_view method, std::string_view url, Error error) {
  return std::unexpected(
      std::move(error).with_context(fmt::format("{} {}", operation_name(method), quote(url))));
}

// Tells whether confidential data for `first` may be sent to `next`. It must be the same host or a
// subdomain, and encryption must not be lost.
bool is_trusted_with(const Url& next, const Url& first) {
  if (first.scheme == "https" && next.scheme != "https") return false;
  const std::string origin = first.host_name();
  const std::string other = next.host_name();
  if (equals_ignoring_case(origin, other)) return true;
  return other.size() > origin.size() && other[other.size() - origin.size() - 1] == '.' &&
         equals_ignoring_case(std::string_view(other).substr(other.size() - origin.size()), origin);
}

// Tells whether a field may be sent to any host in a redirect. All others may contain secrets,
// because API keys have all kinds of names.
bool is_for_everybody(std::string_view name) {
  for (const std::string_view known :
       {"Accept", "Accept-Encoding", "Accept-Language", "Content-Encoding", "Content-Type",
        "Retry-Attempt", "User-Agent", "X-Scope-OrgID"}) {
    if (equals_ignoring_case(name, known)) return true;
  }
  constexpr std::string_view protocol = "X-Prometheus-";
  return equals_ignoring_case(name.substr(0, protocol.size()), protocol);
}

// A line end in a field would begin another one.
Result<> check_headers(const Headers& headers) {
  const auto ends_name = [](char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == ':';
  };
  const auto ends_value = [](char c) { return c == '\r' || c == '\n' || c == '\0'; };
  for (const Header& field : headers) {
    if (field.name.empty() || std::ranges::any_of(field.name, ends_name)) {
      return fail(fmt::format("net/http: invalid header field name {}", quote(field.name)),
                  ErrorKind::invalid);
    }
    if (std::ranges::any_of(field.value, ends_value)) {
      return fail(fmt::format("net/http: invalid header field value for {}", quote(field.name)),
                  ErrorKind::invalid);
    }
  }
  return {};
}

// A URL as messages show it. What a redirect names may carry a signature in its query.
std::string shown(Url url, bool is_redirected) {
  if (is_redirected && url.has_query) url.query = "...";
  const std::string text = url.redacted("***");
  // In a URL without a scheme, the user is parsed as the scheme and the password as the path.
  const size_t login_end = url.host.empty() ? text.rfind('@') : std::string::npos;
  return login_end == std::string::npos ? text : "***" + text.substr(login_end);
}

// As in Go, an error names the URL only if the response's head hasn't arrived yet.
std::unexpected<Error> hop_error(std::string_view method, std::string_view url,
                                 const AnswerReceiver& receiver, Error error) {
  if (receiver.has_head()) return std::unexpected(std::move(error));
  return url_error(method, url, std::move(error));
}

// Derives how a hop has ended from the report of the client that made it.
Result<> finish_hop(Result<> done, AnswerReceiver& receiver) {
  if (receiver.error()) return std::unexpected(*receiver.error());
  TRY(std::move(done));
  // None of the transports reports a truncated head as an error.
  if (!receiver.has_head())
    return fail("net/http: HTTP/1.x transport connection broken: unexpected EOF");
  return receiver.finish();
}

// The state of a request between two redirects.
struct Chain {
  Request request;
  Url url;
  std::optional<Url> first_url;  // Set only after a redirect.
  std::string method;
  std::string_view body;
  std::string authorization;  // The Authorization header that the last hop added.
  int body_lost_at = 0;
  SteadyTime deadline = SteadyTime::max();

  bool is_trusted() const { return !first_url || is_trusted_with(url, *first_url); }
  bool is_at_first_host() const { return !first_url || url.host_name() == first_url->host_name(); }
  Duration time_left() const {
    if (deadline == SteadyTime::max()) return Duration::zero();
    return std::max<Duration>(deadline - real_clock().steady(), 1ns);
  }
};

// Makes the next hop of a redirect: where to, and what is left of the request (RFC 9110, 15.4).
Result<> follow(Chain& chain, const Response& response) {
  const std::string location(response.headers.get("Location"));
  auto next = resolve_url(chain.url, location);
  if (!next) {
    // The error doesn't quote the header, which may hold credentials.
    return fail("failed to parse Location header", ErrorKind::invalid);
  }
  if (response.status <= 303) {
    if (chain.method != "GET" && chain.method != "HEAD") chain.method = "GET";
    if (!chain.body.empty()) chain.body_lost_at = response.status;
    chain.body = {};
    chain.request.headers.remove("Content-Type");
    chain.request.headers.remove("Content-Encoding");
  }
  if (!chain.first_url) chain.first_url = chain.url;
  chain.url = *std::move(next);
  return {};
}

}  // namespace

struct HttpClient::State {
  AnyExecutor executor;
  HttpClientOptions options;
  std::unique_ptr<Http1Client> http1;
  RepeatedRequests repeated;
  AnyExecutor strand;  // All members below are used only on this strand.
  // `tls`, `multi` and `http2` are replaced if a certificate changes; requests keep the old ones.
  std::shared_ptr<const TlsClientContext> tls;
  std::shared_ptr<CurlMulti> multi;
  std::shared_ptr<Http2Client> http2;
  KnownServers servers;
  FileCache files;
  std::unique_ptr<OAuth2TokenSource> tokens;

  // These functions run a whole request, including redirects. `self` keeps the state alive.
  static Task<Result<Response>> repeat(std::shared_ptr<State> self, Request request,
                                       std::shared_ptr<const Http1Request> sent, StopToken stop);
  static Task<Result<Response>> run_on_strand(std::shared_ptr<State> self, Request request,
                                              StopToken stop);
  static Task<Result<Response>> run(std::shared_ptr<State> self, Request request, StopToken stop);
  // Sends one request without following redirects.
  Task<Result<>> hop(Chain* chain, AnswerReceiver* receiver, StopToken stop);
  bool has_credentials(const Chain& chain) const;
  void remember(const Chain& chain, Http1Request sent);
  Task<Result<std::string>> authorization(const Chain* chain, StopToken stop);
  Result<std::shared_ptr<Exchange>> make_exchange(const Chain& chain, std::string authorization);
  void add_headers(Exchange& exchange, const Chain& chain) const;
  Result<> set_route(Exchange& exchange, const Chain& chain);
  Result<> refresh_tls();
  bool may_use_http2(const Exchange& exchange, const Url& url) const;
  Task<Result<>> perform(const Chain* chain, std::shared_ptr<Exchange> exchange, StopToken stop);
};

void HttpClient::State::add_headers(Exchange& exchange, const Chain& chain) const {
  const bool is_trusted = chain.is_trusted();
  for (const Header& header : options.headers) {
    if (chain.request.headers.contains(header.name)) continue;
    if (is_trusted || is_for_everybody(header.name))
      exchange.headers.add(header.name, header.value);
  }
  for (const Header& header : chain.request.headers) {
    if (is_trusted || is_for_everybody(header.name))
      exchange.headers.add(header.name, header.value);
  }
}

bool HttpClient::State::has_credentials(const Chain& chain) const {
  return chain.url.has_user || options.basic_auth || options.authorization || tokens;
}

// A request isn't cached for reuse if it may differ next time: through redirects, name resolution,
// tokens or credentials from files.
void HttpClient::State::remember(const Chain& chain, Http1Request sent) {
  if (!RepeatedRequests::may_be_repeated(chain.request) || chain.first_url || sent.is_by_name)
    return;
  const auto& basic = options.basic_auth;
  if (basic && (!basic->username_file.empty() || !basic->password_file.empty())) return;
  if (tokens || (options.authorization && !options.authorization->credentials_file.empty())) return;
  repeated.add(chain.request, std::move(sent), real_clock().steady());
}

Task<Result<std::string>> HttpClient::State::authorization(const Chain* chain, StopToken stop) {
  if (chain->request.headers.contains("Authorization") && chain->is_trusted()) co_return "";
  if (chain->url.has_user) {
    co_return basic_authorization(chain->url.user, chain->url.password.value_or(""));
  }
  if (!chain->is_trusted()) co_return "";
  if (options.basic_auth) co_return authorization_of(*options.basic_auth);
  if (options.authorization) co_return authorization_of(*options.authorization);
  if (tokens) co_return co_await tokens->authorization(chain->time_left(), std::move(stop));
  co_return "";
}

Result<> HttpClient::State::refresh_tls() {
  TRY(TlsMaterial material, read_tls_material(options.tls, files));
  if (tls && tls->material() == material) return {};
  TRY(auto renewed, TlsClientContext::create(options.tls, std::move(material)));
  if (!std::exchange(tls, std::move(renewed))) return {};
  multi = CurlMulti::create(strand);
  http2 = nullptr;
  return {};
}

Result<> HttpClient::State::set_route(Exchange& exchange, const Chain& chain) {
  const Url& url = chain.url;
  exchange.target = url.target();
  const std::string proxy = options.unix_socket.empty() ? choose_proxy(options.proxy, url) : "";
  if (!proxy.empty()) {
    TRY(exchange.proxy, parse_proxy(proxy));
    // These headers are only sent with CONNECT, which is only used for https.
    if (url.scheme == "https") exchange.connect_headers = options.proxy.connect_headers;
  } else if (!chain.request.address.empty() && chain.is_at_first_host()) {
    exchange.address = chain.request.address;
  } else if (url.host.starts_with(':')) {
    exchange.address = address_without_host;
  }
  if (url.scheme != "https" && (!exchange.proxy || exchange.proxy->scheme != "https")) return {};
  TRY(refresh_tls());
  exchange.tls = tls;
  return {};
}

// A trace needs libcurl, and so do international names and proxies that speak TLS or SOCKS.
bool HttpClient::State::may_use_http2(const Exchange& exchange, const Url& url) const {
  if (exchange.trace != nullptr || is_international(url.host)) return false;
  if (url.scheme != "https") return options.http2_prior_knowledge && !exchange.proxy;
  return options.enable_http2 && (!exchange.proxy || exchange.proxy->scheme == "http");
}

Result<std::shared_ptr<Exchange>> HttpClient::State::make_exchange(const Chain& chain,
                                                                   std::string authorization) {
  auto exchange = std::make_shared<Exchange>();
  exchange->method = chain.method;
  exchange->body = chain.body;
  exchange->idle_timeout = options.keep_alive.idle_timeout;
  exchange->allows_http2 = options.enable_http2 && chain.request.trace != nullptr;
  exchange->unix_socket = options.unix_socket;
  exchange->throttle = chain.request.throttle;
  exchange->trace = chain.request.trace;
  add_headers(*exchange, chain);
  if (!authorization.empty()) {
    exchange->headers.set("Authorization", std::move(authorization));
  }
  // Some servers refuse requests that don't say who sends them.
  if (!exchange->headers.contains("User-Agent")) {
    exchange->headers.add("User-Agent", options.user_agent.empty() ? "Alloy" : options.user_agent);
  }
  if (chain.request.decoding != Decoding::none && chain.method != "HEAD" &&
      !exchange->headers.contains("Accept-Encoding") && !exchange->headers.contains("Range")) {
    exchange->headers.add("Accept-Encoding",
                          chain.request.decoding == Decoding::gzip_zstd ? "zstd, gzip" : "gzip");
  }
  TRY(check_headers(exchange->headers));
  TRY(set_route(*exchange, chain));
  exchange->timeout = chain.time_left();  // Getting a token may have used up some time.
  return exchange;
}

// Uses our own HTTP/2 or HTTP/1 client if one of them can send the request, and libcurl otherwise.
Task<Result<>> HttpClient::State::perform(const Chain* chain, std::shared_ptr<Exchange> exchange,
                                          StopToken stop) {
  const std::string& host = chain->url.host;
  // Keep the libcurl handle that has this request's certificates.
  const std::shared_ptr<CurlMulti> curl = multi;
  if (may_use_http2(*exchange, chain->url)) {
    if (!http2) http2 = Http2Client::create(strand, options.keep_alive);
    const std::shared_ptr<Http2Client> client = http2;
    CO_TRY(const auto done, co_await client->perform(exchange, &chain->url, stop));
    if (done == Http2Client::Done::answered) co_return Result<>();
    exchange->timeout = chain->time_left();
  }
  if (auto request = https1_request(*exchange, chain->url))
    co_return (co_await http1->perform(&*request, exchange->receiver, exchange->timeout, stop))
        .result;
  exchange->wants_peer_address = is_plain(*exchange, chain->url);
  if (exchange->wants_peer_address) {
    if (auto request = http1_request(*exchange, chain->url, servers)) {
      const Http1Outcome done =
          co_await http1->perform(&*request, exchange->receiver, exchange->timeout, stop);
      if (done.result) {
        remember(*chain, *std::move(request));
        co_return done.result;
      }
      servers.forget(host);
      // The host name may resolve to another address by now.
      const bool may_have_moved =
          request->is_by_name && !done.is_sent && done.result.error().kind() != ErrorKind::stopped;
      if (!may_have_moved) co_return done.result;
      exchange->timeout = chain->time_left();
    }
  }
  // libcurl refuses a URL without a host.
  exchange->url = fmt::format("{}://{}{}{}", chain->url.scheme,
                              host.starts_with(':') ? "localhost" : "", host, exchange->target);
  exchange->host = chain->url.host_name();
  auto done = co_await curl->perform(exchange, std::move(stop));
  if (exchange->wants_peer_address && exchange->curl_code == 0)
    servers.learn(host, exchange->peer_address);
  co_return done;
}

Task<Result<>> HttpClient::State::hop(Chain* chain, AnswerReceiver* receiver, StopToken stop) {
  std::string credentials;
  if (has_credentials(*chain)) {
    CO_TRY(credentials, co_await authorization(chain, stop));
  }
  chain->authorization = credentials;
  CO_TRY(const auto exchange, make_exchange(*chain, std::move(credentials)));
  const auto in_memory = options.in_memory.empty()
                             ? options.in_memory.end()
                             : options.in_memory.find(fmt::format("{}:{}", chain->url.host_name(),
                                                                  port_or_default(chain->url)));
  if (in_memory != options.in_memory.end()) {
    CO_TRY(co_await answer_in_memory(executor, in_memory->second, exchange, chain->url, receiver,
                                     std::move(stop)));
    co_return receiver->finish();
  }
  exchange->receiver = receiver;
  Result<> done = co_await perform(chain, exchange, std::move(stop));
  if (done && (exchange->stopped || (exchange->curl_code != 0 && !receiver->has_enough())))
    done = std::unexpected(exchange_error(*exchange, chain->url));
  co_return finish_hop(std::move(done), *receiver);
}

Task<Result<Response>> HttpClient::State::run(std::shared_ptr<State> self, Request request,
                                              StopToken stop) {
  Chain chain;
  chain.request = std::move(request);
  chain.method = chain.request.method;
  chain.body = chain.request.body;
  if (chain.request.timeout > Duration::zero()) {
    chain.deadline = real_clock().steady() + chain.request.timeout;
  }
  CO_TRY(chain.url, parse_url(chain.request.url));
  for (int redirects = 0;; ++redirects) {
    const auto shown_url = [&] { return shown(chain.url, redirects > 0); };
    if (chain.url.scheme != "http" && chain.url.scheme != "https") {
      co_return url_error(
          chain.request.method, shown_url(),
          Error(fmt::format("unsupported protocol scheme {}", quote(chain.url.scheme)),
                ErrorKind::invalid));
    }
    if (chain.url.host.empty()) {
      co_return url_error(chain.request.method, shown_url(),
                          Error("http: no Host in request URL", ErrorKind::invalid));
    }
    Response response;
    AnswerReceiver receiver(chain.request, self->options.follow_redirects, response);
    auto result = co_await self->hop(&chain, &receiver, stop);
    hide_echoed_credentials(response, chain.request, self->options, chain.authorization);
    if (receiver.holds_error_text() && !response.body.empty())
      CO_TRY(chain.request.on_body(std::exchange(response.body, {})));
    if (!result)
      co_return hop_error(chain.request.method, shown_url(), receiver, std::move(result).error());
    response.body_lost_at = chain.body_lost_at;
    if (!receiver.is_redirect()) co_return response;
    self->repeated.forget(chain.request);
    if (redirects == redirects_max) {
      const auto next = parse_url(response.headers.get("Location"));
      co_return url_error(chain.request.method, next ? shown(*next, true) : shown_url(),
                          Error("stopped after 10 redirects"));
    }
    if (auto followed = follow(chain, response); !followed) {
      co_return url_error(chain.request.method, shown_url(), std::move(followed).error());
    }
  }
}

Task<Result<Response>> HttpClient::State::run_on_strand(std::shared_ptr<State> self,
                                                        Request request, StopToken stop) {
  if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
  if (co_await asio::this_coro::executor == self->strand)
    co_return co_await run(self, std::move(request), std::move(stop));
  auto response = co_await asio::co_spawn(
      self->strand, run(self, std::move(request), std::move(stop)), asio::use_awaitable);
  // The caller goes on within the client's strand, where its work would hold up all other requests.
  co_await asio::post(asio::use_awaitable);
  co_return response;
}

// Sends the same bytes as last time. This doesn't need the client's strand, so it runs on the
// caller's.
Task<Result<Response>> HttpClient::State::repeat(std::shared_ptr<State> self, Request request,
                                                 std::shared_ptr<const Http1Request> sent,
                                                 StopToken stop) {
  if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
  const SteadyTime begin = real_clock().steady();
  Response response;
  AnswerReceiver receiver(request, self->options.follow_redirects, response);
  Http1Outcome outcome =
      co_await self->http1->perform(sent.get(), &receiver, request.timeout, stop);
  if (Result<> done = finish_hop(std::move(outcome.result), receiver); !done) {
    CO_TRY(const Url url, parse_url(request.url));
    co_return hop_error(request.method, shown(url, false), receiver, std::move(done).error());
  }
  if (!receiver.is_redirect()) co_return response;
  // The server now redirects, so the request is sent again by the code that follows redirects.
  if (request.timeout > Duration::zero())
    request.timeout = std::max<Duration>(request.timeout - (real_clock().steady() - begin), 1ns);
  co_return co_await run_on_strand(self, std::move(request), std::move(stop));
}

HttpClient::HttpClient(std::shared_ptr<State> state) : state_(std::move(state)) {}
HttpClient::~HttpClient() = default;

const HttpClientOptions& HttpClient::options() const { return state_->options; }

Result<std::unique_ptr<HttpClient>> HttpClient::create(AnyExecutor executor,
                                                       HttpClientOptions options) {
  const int ways = options.basic_auth.has_value() + options.authorization.has_value() +
                   options.oauth2.has_value();
  if (ways > 1) {
    return fail("at most one of basic_auth, authorization & oauth2 must be configured",
                ErrorKind::invalid);
  }
  if (!options.proxy.url.empty()) TRY(parse_url(options.proxy.url));
  if (options.checks_tls_at_once) TRY(check_client_tls(options.tls));
  auto state = std::make_shared<State>();
  state->executor = executor;
  state->strand = strand_on(executor);
  state->multi = CurlMulti::create(state->strand);
  state->http1 = Http1Client::create(executor, options.keep_alive.idle_timeout);
  if (options.oauth2) {
    TRY(parse_url(options.oauth2->token_url));
    state->tokens =
        std::make_unique<OAuth2TokenSource>(executor, *options.oauth2, options.user_agent);
  }
  state->options = std::move(options);
  return std::unique_ptr<HttpClient>(new HttpClient(std::move(state)));
}

Task<Result<Response>> HttpClient::fetch(Request request, StopToken stop) {
  if (RepeatedRequests::may_be_repeated(request)) {
    if (auto sent = state_->repeated.find(request, real_clock().steady()))
      return State::repeat(state_, std::move(request), std::move(sent), std::move(stop));
  }
  return State::run_on_strand(state_, std::move(request), std::move(stop));
}

}  // namespace alloy::net
