#include "net/grpc/backend.h"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "base/backoff.h"
#include "net/tls/tls_client_context.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;

namespace {

// These values come from gRPC's connection backoff protocol.
constexpr Duration backoff_min = 1s;
constexpr Duration backoff_max = 120s;
constexpr double backoff_factor = 1.6;
constexpr double backoff_jitter = 0.2;
constexpr Duration connect_timeout = 20s;

// Says in the words of Go's client why there is no connection.
std::string problem_of(const Opened& opened) {
  if (!opened.stream) {
    return (opened.stage == Opened::Stage::shaking_hands
                ? "transport: authentication handshake failed: "
                : "transport: Error while dialing: ") +
           opened.stream.error().message();
  }
  if (!(*opened.stream)->is_secure() || !(*opened.stream)->protocol().empty()) return "";
  return "transport: authentication handshake failed: credentials: cannot check peer: missing "
         "selected ALPN property";
}

}  // namespace

Backend::Backend(std::vector<Endpoint> endpoints, const ClientOptions& options, std::string host,
                 AnyExecutor strand, Clock& clock, std::function<void()> on_change)
    : endpoints_(std::move(endpoints)),
      options_(options),
      host_(std::move(host)),
      keepalive_(options.keepalive),
      strand_(std::move(strand)),
      clock_(clock),
      on_change_(std::move(on_change)) {}

std::shared_ptr<ClientConnection> Backend::connection() const {
  return state_ == State::ready && connection_->takes_calls() ? connection_ : nullptr;
}

bool Backend::connect() {
  if (state_ == State::connecting) return true;
  if (state_ == State::closed || clock_.steady() < retry_at_) return false;
  state_ = State::connecting;
  connection_ = nullptr;  // A draining connection ends by itself, which is no failure.
  asio::co_spawn(strand_, run_attempt(shared_from_this()),
                 [](const std::exception_ptr& thrown) { ASSERT(thrown == nullptr); });
  return true;
}

// All endpoints are reached through the same proxy, or without one.
Result<OpenOptions> Backend::open_options() const {
  const Endpoint& any = endpoints_.front();
  OpenOptions options{.behind_proxy = any.behind_proxy,
                      .proxy_headers = {{"User-Agent", options_.user_agent}},
                      .host = host_,
                      .protocols = "\x02h2"};
  if (!any.proxy_authorization.empty())
    options.proxy_headers.add("Proxy-Authorization", any.proxy_authorization);
  if (options_.tls) {
    TRY(options.tls, TlsClientContext::create(*options_.tls));
  }
  return options;
}

Task<> Backend::run_attempt(std::shared_ptr<Backend> self) {
  if (self->state_ == State::closed) co_return;
  const std::vector<Endpoint> endpoints = self->endpoints_;
  std::vector<Destination> destinations;
  destinations.reserve(endpoints.size());
  for (const Endpoint& endpoint : endpoints) destinations.push_back(endpoint.destination);
  Opened opened{.stage = Opened::Stage::shaking_hands};
  if (auto options = self->open_options()) {
    opened =
        co_await open_stream(std::move(destinations), *std::move(options),
                             real_clock().steady() + connect_timeout, self->closing_.get_token());
  } else {
    co_await asio::post(asio::use_awaitable);  // connect() must return before the attempt ends.
    opened.stream = std::unexpected(std::move(options).error());
  }
  if (self->state_ == State::closed) co_return;
  if (const std::string problem = problem_of(opened); !problem.empty()) {
    self->failed(problem);
    co_return;
  }
  self->endpoint_ = endpoints[opened.destination];
  self->use(*std::move(opened.stream));
}

void Backend::use(std::shared_ptr<SocketStream> socket) {
  connection_ =
      std::make_shared<ClientConnection>(std::move(socket), strand_, clock_, options_, keepalive_);
  // A server that doesn't speak HTTP/2 is no backend, so the first call waits for its greeting.
  // The backend owns the connection, so the connection must not own the backend.
  const std::weak_ptr<Backend> owner = weak_from_this();
  connection_->on_greeted = [owner, connection = connection_.get()] {
    if (const auto backend = owner.lock()) backend->greeted(connection);
  };
  connection_->on_closed = [owner, connection = connection_.get()] {
    if (const auto backend = owner.lock()) backend->lost(connection);
  };
  connection_->on_too_many_pings = [owner] {
    if (const auto backend = owner.lock()) backend->slow_down_pings();
  };
  const auto connection = connection_;
  connection->start(connect_timeout);
}

// gRPC's keep-alive doubles the interval for the next connection when a server complains.
void Backend::slow_down_pings() {
  keepalive_.ping_wait = grown_pause(keepalive_.ping_wait, 1min, 2h);
}

void Backend::greeted(const ClientConnection* connection) {
  if (state_ != State::connecting || connection != connection_.get()) return;
  state_ = State::ready;
  pause_ = Duration::zero();
  on_change_();
}

void Backend::lost(const ClientConnection* connection) {
  if (connection != connection_.get()) return;  // A newer connection has replaced the lost one.
  if (state_ == State::connecting) {
    // This endpoint accepts connections but doesn't work, so the next attempt begins with another.
    if (std::erase(endpoints_, endpoint_) > 0) endpoints_.push_back(endpoint_);
    return failed("error reading server preface: " + connection->end_reason());
  }
  if (state_ != State::ready) return;
  state_ = State::idle;
  on_change_();
}

void Backend::failed(const std::string& why) {
  state_ = State::idle;
  problem_ = {Code::unavailable, fmt::format("connection error: desc = \"{}\"", why)};
  pause_ = grown_pause(pause_, backoff_min, backoff_max, backoff_factor);
  retry_at_ = clock_.steady() + jittered(pause_, backoff_jitter);
  on_change_();
}

void Backend::set_endpoints(std::vector<Endpoint> endpoints) {
  endpoints_ = std::move(endpoints);
  if (state_ != State::ready || std::ranges::find(endpoints_, endpoint_) != endpoints_.end())
    return;
  state_ = State::idle;
  std::exchange(connection_, nullptr)->leave();
}

void Backend::close(Farewell farewell) {
  if (std::exchange(state_, State::closed) == State::closed) return;
  on_change_ = nullptr;
  closing_.request_stop();
  if (!connection_) return;
  if (farewell == Farewell::now)
    connection_->close("grpc: the client connection is closing");
  else
    connection_->leave();
}

}  // namespace alloy::net::grpc
