#include "net/socket/stream_server.h"

#include <mutex>
#include <sys/socket.h>
#include <tuple>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/linux/socket_seal.h"
#include "net/http/server/http_server.h"
#include "net/socket/accept_loop.h"
#include "net/socket/kept_connections.h"
#include "net/socket/listen.h"
#include "net/socket/socket_stream.h"
#include "net/tls/fresh_tls.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// After a stop, the connections have this long to pass on what has arrived.
constexpr Duration last_read_timeout = 5s;

void close_connection(Transport& transport) {
  if (transport.stream()->is_open()) unseal_socket(transport.stream()->socket().native_handle());
  transport.close();
}

// The structured binding stops compiling if a field is added, so none can be forgotten.
auto fields_of(const TlsServerOptions& tls) {
  const auto& [a, b, c, d, e, f, g, h, i, j, k] = tls;
  return std::tie(a, b, c, d, e, f, g, h, i, j, k);
}

}  // namespace

bool is_same_tls(const std::optional<TlsServerOptions>& left,
                 const std::optional<TlsServerOptions>& right) {
  return left && right ? fields_of(*left) == fields_of(*right) : !left && !right;
}

// Nothing that is sent after the stop gets in, since the next server may have stricter rules.
void StreamServer::end_input(Transport& transport) {
  const int socket = transport.stream()->socket().native_handle();
  if (!seal_socket(socket) || ::shutdown(socket, SHUT_RD) != 0) close_connection(transport);
}

struct StreamServer::State : std::enable_shared_from_this<State> {
  State(AnyExecutor e, StreamServerOptions o, Serve s, tcp::acceptor a)
      : executor(std::move(e)),
        options(std::move(o)),
        serve(std::move(s)),
        acceptor(std::move(a)) {}

  const AnyExecutor executor;
  const StreamServerOptions options;
  const Serve serve;
  tcp::acceptor acceptor;
  FreshTls tls{options.logger};
  std::string address;
  StopSource closing;  // Ends the connections that are still open after a stop.
  std::optional<BoundPort> port = listening_port_of(acceptor.native_handle());
  std::once_flag decided;
  bool hands_over = false;

  // Tells whether the port goes to another server. This is decided once, so that all callers agree.
  bool is_handing_over() {
    std::call_once(decided, [this] { hands_over = port && is_changing_hands(*port); });
    return hands_over;
  }

  void refuse(Rejection reason, std::string_view remote, std::string_view detail) const {
    if (options.on_refused) options.on_refused(rejection_name(reason), remote, detail);
  }
  void take(tcp::socket socket, TaskGroup& group, const StopToken& stop);
  // If `kept` is set, that existing connection is served instead of `socket`.
  static Task<> serve_one(std::shared_ptr<State> self, tcp::socket socket, StopToken stop,
                          std::shared_ptr<SocketStream> kept = nullptr);
};

Task<> StreamServer::State::serve_one(std::shared_ptr<State> self, tcp::socket socket,
                                      StopToken stop, std::shared_ptr<SocketStream> kept) {
  const AnyExecutor strand = co_await asio::this_coro::executor;
  const auto transport = Transport::create(strand, std::move(socket), self->tls.current());
  if (kept != nullptr) transport->stream()->take_over(*kept);
  // A handshake can't be handed over, but may still finish with the data that has arrived.
  const auto is_served = std::make_shared<bool>(false);
  const auto on_strand = [weak = std::weak_ptr(transport), strand](auto act) {
    return [weak, strand, act] {
      asio::post(strand, [weak, act] {
        if (const auto alive = weak.lock()) act(*alive);
      });
    };
  };
  const std::stop_callback on_stop(stop, on_strand([self, is_served](Transport& open) {
                                     *is_served && self->is_handing_over() ? open.cancel()
                                                                           : end_input(open);
                                   }));
  const std::stop_callback on_closing(self->closing.get_token(), on_strand(close_connection));
  Result<> done;
  if (kept == nullptr) done = co_await transport->handshake(self->options.handshake_timeout);
  *is_served = true;
  if (done)
    co_await self->serve(transport, stop);
  else if (!stop.stop_requested())
    self->refuse(Rejection::tls_handshake, transport->remote_address(), done.error().message());
  close_connection(*transport);
}

void StreamServer::State::take(tcp::socket socket, TaskGroup& group, const StopToken& stop) {
  // Without TLS, a connection takes little memory, and its client wouldn't notice a refusal.
  if (group.running() >= options.connections_max ||
      (options.tls && is_crowd_too_large(group.running())))
    return refuse(Rejection::too_many_connections, "", "too many connections");
  group.spawn(serve_one(shared_from_this(), std::move(socket), stop));
}

StreamServer::StreamServer(std::shared_ptr<State> state) : state_(std::move(state)) {}
StreamServer::~StreamServer() = default;

Result<std::unique_ptr<StreamServer>> StreamServer::create(AnyExecutor executor,
                                                           StreamServerOptions options,
                                                           Serve serve) {
  std::shared_ptr<TlsContext> tls;
  if (options.tls) {
    TRY(tls, TlsContext::create(*options.tls));
  }
  TRY(auto acceptor, options.unix_socket.empty() ? listen_tcp(executor, options.listen_address)
                                                 : listen_unix(executor, options.unix_socket));
  auto state = std::make_shared<State>(std::move(executor), std::move(options), std::move(serve),
                                       std::move(acceptor));
  state->tls.set(std::move(tls));
  state->address = state->options.unix_socket;
  if (state->address.empty()) {
    error_code ignored;
    const tcp::endpoint endpoint = state->acceptor.local_endpoint(ignored);
    state->address = endpoint_text(endpoint.address(), endpoint.port());
  }
  return std::unique_ptr<StreamServer>(new StreamServer(std::move(state)));
}

std::string StreamServer::address() const { return state_->address; }

bool StreamServer::is_handing_over() const { return state_->is_handing_over(); }

void StreamServer::hand_over(Transport& transport) const {
  const auto kept = std::make_shared<SocketStream>(state_->executor);
  kept->take_over(*transport.stream());
  keep_connection(*state_->port, {kept, state_->options.tls});
}

Task<> StreamServer::run(StopToken stop) {
  const auto state = state_;
  TaskGroup group(state->executor);
  // Delete the socket file now, because later it may belong to the next server.
  const std::stop_callback on_stop(stop, [state] {
    if (!state->options.unix_socket.empty()) ::unlink(state->options.unix_socket.c_str());
  });
  for (const PassedConnection& kept : take_connections(state->acceptor.native_handle()))
    if (is_same_tls(kept.tls, state->options.tls))
      group.spawn(State::serve_one(state, tcp::socket(state->executor), stop, kept.stream));
  co_await accept_connections(
      state, &state->acceptor,
      [&](tcp::socket socket) { state->take(std::move(socket), group, stop); }, stop,
      Backlog::taken);
  TaskGroup timer(state->executor);
  timer.spawn(request_stop_after(last_read_timeout, state->closing, state->closing.get_token()));
  co_await group.join();
  state->closing.request_stop();
  co_await timer.join();
}

}  // namespace alloy::net
