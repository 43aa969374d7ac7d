#include "net/http/server/http_server.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/current.h"
#include "net/http/server/http1_connection.h"
#include "net/http/server/http2_connection.h"
#include "net/http/server/server_context.h"
#include "net/socket/accept_loop.h"
#include "net/socket/listen.h"
#include "net/socket/stopping_servers.h"
#include "net/socket/transport.h"
#include "net/tls/fresh_tls.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// The beginning of an HTTP/2 connection (RFC 9113, section 3.4). No HTTP/1 method looks like this.
constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// At a stop, the first request of a new connection may be on its way.
constexpr Duration first_request_time_max = 1s;

auto closing(const std::shared_ptr<Transport>& transport, AnyExecutor strand) {
  return [weak = std::weak_ptr(transport), strand = std::move(strand)] {
    asio::post(strand, [weak] {
      if (const auto alive = weak.lock()) alive->close();
    });
  };
}

// Returns the TLS settings that decide which clients are accepted.
auto client_rules_of(const TlsContext* context) {
  const TlsServerOptions tls = context != nullptr ? context->options() : TlsServerOptions();
  return std::tuple(context != nullptr, tls.client_auth, tls.client_ca_pem, tls.client_ca_file);
}

}  // namespace

struct HttpServer::State : std::enable_shared_from_this<State> {
  State(AnyExecutor e, HttpServerOptions options, Handler handler)
      : executor(std::move(e)),
        context(std::make_shared<ServerContext>(std::move(options), std::move(handler))),
        acceptor(executor) {
    admitted.set(std::make_shared<const StopSource>());
  }

  AnyExecutor executor;
  std::shared_ptr<ServerContext> context;
  tcp::acceptor acceptor;
  tcp::endpoint endpoint;
  FreshTls tls{context->options.logger};
  Current<StopSource> admitted;  // Ends the connections accepted under the current TLS rules.
  StopSource silence_over;       // Ends the connections that have sent nothing.

  void take(tcp::socket socket, TaskGroup& group);
  static Task<> serve(std::shared_ptr<State> self, tcp::socket socket, TaskGroup* group);
  Task<> serve_protocol(std::shared_ptr<Transport> transport, TaskGroup* group, StopToken revoked);
};

Task<> HttpServer::State::serve_protocol(std::shared_ptr<Transport> transport, TaskGroup* group,
                                         StopToken revoked) {
  const HttpServerOptions& options = context->options;
  const AnyExecutor strand = co_await asio::this_coro::executor;
  std::optional<std::stop_callback<decltype(closing(transport, strand))>> while_silent;
  while_silent.emplace(silence_over.get_token(), closing(transport, strand));
  if (auto done = co_await transport->handshake(options.head_timeout); !done) {
    context->reject(Rejection::tls_handshake, transport->remote_address(), done.error().message());
    co_await transport->shut_down(Transport::Goodbye::lingering);
    co_return;
  }
  std::string initial;
  bool is_http2 = transport->negotiated_http2();
  while (!is_http2) {
    char buffer[4096];
    const auto got = co_await transport->read(buffer, sizeof buffer, options.head_timeout);
    if (!got || *got == 0) {
      if (!got && got.error().kind() == ErrorKind::timeout) {
        context->reject(Rejection::head_timeout, transport->remote_address(), "no request");
      }
      co_await transport->shut_down(Transport::Goodbye::plain);
      co_return;
    }
    context->stats.received_bytes_total += *got;
    initial.append(buffer, *got);
    const size_t size = std::min(initial.size(), http2_preface.size());
    if (initial.substr(0, size) != http2_preface.substr(0, size)) break;
    is_http2 = size == http2_preface.size();
  }
  while_silent.reset();
  if (revoked.stop_requested() || silence_over.stop_requested()) co_return;
  if (is_http2) {
    const auto connection =
        std::make_shared<Http2Connection>(context, transport->stream(), strand, *group);
    co_await connection->run(std::move(initial), revoked);
  } else {
    const auto connection = std::make_shared<Http1Connection>(context, transport);
    co_await connection->run(std::move(initial), revoked);
  }
}

Task<> HttpServer::State::serve(std::shared_ptr<State> self, tcp::socket socket, TaskGroup* group) {
  const AnyExecutor strand = co_await asio::this_coro::executor;
  const StopToken revoked = self->admitted.get()->get_token();
  const auto transport = Transport::create(strand, std::move(socket), self->tls.current());
  const std::stop_callback on_abort(self->context->abort.get_token(), closing(transport, strand));
  try {
    co_await self->serve_protocol(transport, group, revoked);
  } catch (const std::bad_alloc&) {
    self->context->reject(Rejection::handler_failed, transport->remote_address(), "out of memory");
  }
  transport->close();
  --self->context->stats.connections_open;
}

void HttpServer::State::take(tcp::socket socket, TaskGroup& group) {
  ++context->stats.connections_total;
  const auto open = static_cast<size_t>(context->stats.connections_open.load());
  if (open >= context->options.connections_max || is_crowd_too_large(open))
    return context->reject(Rejection::too_many_connections, "", "too many connections");
  ++context->stats.connections_open;
  group.spawn(serve(shared_from_this(), std::move(socket), &group));
}

HttpServer::HttpServer(std::shared_ptr<State> state) : state_(std::move(state)) {}
HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::create(AnyExecutor executor,
                                                       HttpServerOptions options, Handler handler) {
  const std::string address = options.listen_address;
  auto state = std::make_shared<State>(std::move(executor), std::move(options), std::move(handler));
  if (state->context->options.tls) {
    TRY(auto tls, TlsContext::create(*state->context->options.tls));
    state->tls.set(std::move(tls));
  }
  TRY(state->acceptor, listen_tcp(state->executor, address));
  error_code ignored;
  state->endpoint = state->acceptor.local_endpoint(ignored);
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

uint16_t HttpServer::port() const { return state_->endpoint.port(); }

std::string HttpServer::address() const {
  return endpoint_text(state_->endpoint.address(), port());
}

Task<> HttpServer::run(StopToken stop) {
  const auto state = state_;
  TaskGroup group(state->executor);
  const StoppingServers::Member member(
      stop, [state] { StopSource(*state->admitted.get()).request_stop(); });
  co_await accept_connections(
      state, &state->acceptor, [&](tcp::socket socket) { state->take(std::move(socket), group); },
      stop);
  state->context->drain.request_stop();
  {
    TaskGroup watch(state->executor);
    StopSource drained;
    watch.spawn(
        request_stop_after(first_request_time_max, state->silence_over, drained.get_token()));
    watch.spawn(request_stop_after(state->context->options.drain_timeout, state->context->abort,
                                   drained.get_token()));
    co_await group.join();
    drained.request_stop();
    co_await watch.join();
  }
}

Task<ServerResponse> HttpServer::dispatch(ServerRequest request) {
  const auto context = state_->context;
  co_return co_await call_handler(context, std::move(request));
}

Result<> HttpServer::set_tls(std::optional<TlsServerOptions> tls) {
  std::shared_ptr<TlsContext> context;
  if (tls) {
    TRY(context, TlsContext::create(*std::move(tls)));
  }
  const bool keeps_clients =
      client_rules_of(context.get()) == client_rules_of(state_->tls.last().get());
  state_->tls.set(std::move(context));
  if (keeps_clients) return {};
  StopSource former = *state_->admitted.get();
  state_->admitted.set(std::make_shared<const StopSource>());
  former.request_stop();
  return {};
}

const HttpServerStats& HttpServer::stats() const { return state_->context->stats; }

}  // namespace alloy::net
