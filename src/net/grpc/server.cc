#include "net/grpc/server.h"

#include <unistd.h>
#include <variant>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "net/grpc/server_connection.h"
#include "net/socket/dry_run_ports.h"
#include "net/socket/listen.h"
#include "net/socket/system_error.h"
#include "net/tls/fresh_tls.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;
using asio::ip::tcp;
using asio::local::stream_protocol;
using boost::system::error_code;

namespace {

constexpr Duration handshake_timeout = 2min;

}  // namespace

struct Server::State : std::enable_shared_from_this<State> {
  State(AnyExecutor e, ServerOptions options, Clock& clock)
      : executor(std::move(e)),
        context(std::make_shared<ServerContext>(std::move(options), clock)),
        tls(clock) {}

  const AnyExecutor executor;
  std::shared_ptr<ServerContext> context;
  std::variant<std::monostate, tcp::acceptor, stream_protocol::acceptor> acceptor;
  std::string address;
  FreshTls tls;
  StopSource drain;  // No more calls; finish those in progress.
  StopSource abort;  // Give up on everything.

  Result<> listen();
  template <class Acceptor>
  Task<> accept(Acceptor* from, TaskGroup* group, StopToken stop);
  static Task<> serve(std::shared_ptr<State> self, SocketStream::Socket socket);
};

Result<> Server::State::listen() {
  const ServerOptions& options = context->options;
  if (options.tls) {
    TRY(auto secured, TlsContext::create(*options.tls));
    tls.set(std::move(secured));
  }
  if (options.unix_socket.empty()) {
    TRY(tcp::acceptor made, listen_tcp(executor, options.listen_address));
    const auto endpoint = made.local_endpoint();
    address = endpoint_text(endpoint.address(), endpoint.port());
    acceptor.emplace<tcp::acceptor>(std::move(made));
    return {};
  }
  address = options.unix_socket;
  error_code error;
  stream_protocol::acceptor made(executor);
  stream_protocol::endpoint endpoint;
  if (address.size() >= sizeof(sockaddr_un::sun_path))
    return fail(fmt::format("listen unix {}: bind: invalid argument", address));
  if (DryRunPorts* const dry_run = DryRunPorts::of(executor)) {
    const auto in_use = fail(fmt::format("listen unix {}: bind: address already in use", address));
    if (::access(address.c_str(), F_OK) == 0)
      dry_run->note({"unix " + address, "", in_use.error()});
    return {};
  }
  endpoint.path(address);
  made.open(endpoint.protocol(), error);
  if (!error) made.bind(endpoint, error);
  if (!error) made.listen(asio::socket_base::max_listen_connections, error);
  if (error)
    return fail(fmt::format("listen unix {}: bind: {}", address, errno_text(error.value())));
  acceptor.emplace<stream_protocol::acceptor>(std::move(made));
  return {};
}

template <class Acceptor>
Task<> Server::State::accept(Acceptor* from, TaskGroup* group, StopToken stop) {
  const AnyExecutor own = co_await asio::this_coro::executor;
  std::stop_callback on_stop(stop, [self = shared_from_this(), from, own] {
    asio::post(own, [self, from] {
      error_code ignored;
      from->close(ignored);
    });
  });
  while (!stop.stop_requested()) {
    SocketStream::Socket socket(from->get_executor());
    error_code error;
    co_await from->async_accept(socket, asio::redirect_error(asio::use_awaitable, error));
    if (stop.stop_requested()) break;
    if (error) {  // Too many open files, mostly: it may pass.
      co_await sleep_for(100ms, stop);
      continue;
    }
    ++context->stats.connections_total;
    if (context->stats.connections_open >= static_cast<int64_t>(context->options.connections_max)) {
      if (context->options.gate) context->options.gate->note_closed("too_many_connections");
      continue;
    }
    ++context->stats.connections_open;
    group->spawn(serve(shared_from_this(), std::move(socket)));
  }
  error_code ignored;
  from->close(ignored);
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
  // The file goes at once, so that the next server can have it while this one still answers.
  const std::stop_callback on_stop(stop, [state] {
    const std::string& path = state->context->options.unix_socket;
    if (!path.empty()) ::unlink(path.c_str());
  });
  if (auto* acceptor = std::get_if<tcp::acceptor>(&state->acceptor))
    co_await state->accept(acceptor, &group, stop);
  else
    co_await state->accept(std::get_if<stream_protocol::acceptor>(&state->acceptor), &group, stop);
  state->drain.request_stop();
  {
    TaskGroup watch(state->executor);
    StopSource drained;
    struct Watch {
      static Task<> abort_later(std::shared_ptr<State> state, StopToken drained) {
        const Wake wake = co_await sleep_for(state->context->options.drain_timeout, drained);
        if (wake == Wake::elapsed) state->abort.request_stop();
      }
    };
    watch.spawn(Watch::abort_later(state, drained.get_token()));
    co_await group.join();
    drained.request_stop();
    co_await watch.join();
  }
  co_await state->context->handlers.close();
}

}  // namespace alloy::net::grpc
