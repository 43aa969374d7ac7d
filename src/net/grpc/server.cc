#include "net/grpc/server.h"

#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include "net/grpc/server_connection.h"
#include "net/socket/accept_loop.h"
#include "net/socket/listen.h"
#include "net/socket/stopping_servers.h"
#include "net/tls/fresh_tls.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr Duration handshake_timeout = 2min;

}  // namespace

struct Server::State : std::enable_shared_from_this<State> {
  State(AnyExecutor e, ServerOptions options, Clock& clock)
      : executor(std::move(e)),
        context(std::make_shared<ServerContext>(std::move(options), clock)),
        tls(context->options.logger, clock) {}

  const AnyExecutor executor;
  std::shared_ptr<ServerContext> context;
  tcp::acceptor acceptor{executor};
  std::string address;
  FreshTls tls;
  StopSource drain;  // Refuses new calls and finishes those in progress.
  StopSource abort;  // Aborts all calls and connections.

  Result<> listen();
  void take(tcp::socket socket, TaskGroup& group);
  static Task<> serve(std::shared_ptr<State> self, SocketStream::Socket socket);
};

Result<> Server::State::listen() {
  const ServerOptions& options = context->options;
  if (options.tls) {
    TRY(auto secured, TlsContext::create(*options.tls));
    tls.set(std::move(secured));
  }
  address = options.unix_socket;
  TRY(acceptor, address.empty() ? listen_tcp(executor, options.listen_address)
                                : listen_unix(executor, address));
  if (address.empty()) {
    const tcp::endpoint endpoint = acceptor.local_endpoint();
    address = endpoint_text(endpoint.address(), endpoint.port());
  }
  return {};
}

void Server::State::take(tcp::socket socket, TaskGroup& group) {
  ++context->stats.connections_total;
  const auto open = static_cast<size_t>(context->stats.connections_open.load());
  if (open >= context->options.connections_max || is_crowd_too_large(open)) {
    if (context->options.gate) context->options.gate->note_closed("too_many_connections");
    return;
  }
  ++context->stats.connections_open;
  group.spawn(serve(shared_from_this(), std::move(socket)));
}

Task<> Server::State::serve(std::shared_ptr<State> self, SocketStream::Socket socket) {
  const AnyExecutor strand = co_await asio::this_coro::executor;
  auto stream = std::make_shared<SocketStream>(strand, std::move(socket));
  Result<> secured;
  if (auto tls = self->tls.current()) {
    // A client that stays silent mustn't hold up the server's end.
    const std::stop_callback on_drain(self->drain.get_token(), [strand, stream] {
      asio::post(strand, [stream] { stream->close(); });
    });
    secured = co_await stream->accept_tls(std::move(tls), handshake_timeout);
  }
  if (!secured && self->context->options.gate)
    self->context->options.gate->note_closed("tls_handshake");
  if (secured) {
    const auto connection = std::make_shared<ServerConnection>(self->context, std::move(stream),
                                                               strand, self->executor);
    using Act = void (*)(ServerConnection&);
    const auto when = [&](Act act) {
      return [weak = std::weak_ptr(connection), strand, act] {
        asio::post(strand, [weak, act] {
          if (const auto alive = weak.lock()) act(*alive);
        });
      };
    };
    const std::stop_callback on_drain(self->drain.get_token(),
                                      when([](ServerConnection& c) { c.drain(); }));
    const std::stop_callback on_abort(self->abort.get_token(), when([](ServerConnection& c) {
                                        c.close("the server is closing");
                                      }));
    co_await connection->run();
  }
  --self->context->stats.connections_open;
}

Server::Server(std::shared_ptr<State> state) : state_(std::move(state)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::create(AnyExecutor executor, ServerOptions options,
                                               Clock& clock) {
  auto state = std::make_shared<State>(std::move(executor), std::move(options), clock);
  TRY(state->listen());
  return std::unique_ptr<Server>(new Server(std::move(state)));
}

std::string Server::address() const { return state_->address; }

const ServerStats& Server::stats() const { return state_->context->stats; }

Task<> Server::run(StopToken stop) {
  const auto state = state_;
  TaskGroup group(state->executor);
  const StoppingServers::Member member(stop, [state] { state->abort.request_stop(); });
  // Delete the socket file now, so the next server can bind it while this one still answers.
  const std::stop_callback on_stop(stop, [state] {
    const std::string& path = state->context->options.unix_socket;
    if (!path.empty()) ::unlink(path.c_str());
  });
  co_await accept_connections(
      state, &state->acceptor, [&](tcp::socket socket) { state->take(std::move(socket), group); },
      stop);
  state->drain.request_stop();
  {
    TaskGroup watch(state->executor);
    StopSource drained;
    watch.spawn(request_stop_after(state->context->options.drain_timeout, state->abort,
                                   drained.get_token()));
    co_await group.join();
    drained.request_stop();
    co_await watch.join();
  }
  co_await state->context->handlers.close();
}

}  // namespace alloy::net::grpc
