#include "net/socket/accept_loop.h"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/clock.h"
#include "base/linux/socket_seal.h"
#include "base/memory/memory_limit.h"
#include "net/socket/kept_connections.h"
#include "net/socket/listen.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

void take_backlog(tcp::acceptor& acceptor, const std::function<void(tcp::socket)>& take) {
  seal_socket(acceptor.native_handle());
  error_code error;
  acceptor.non_blocking(true, error);
  for (int count = 0; !error && count <= tcp::acceptor::max_listen_connections; ++count) {
    tcp::socket socket = acceptor.accept(error);
    if (!error) take(std::move(socket));
  }
  // A reload may have begun to keep the socket meanwhile.
  if (is_kept_for_successor(acceptor.native_handle())) unseal_socket(acceptor.native_handle());
}

}  // namespace

Task<> accept_connections(std::shared_ptr<void> owner, tcp::acceptor* acceptor,
                          std::function<void(tcp::socket)> take, StopToken stop, Backlog backlog) {
  const AnyExecutor strand = co_await asio::this_coro::executor;
  std::stop_callback on_stop(stop, [owner, acceptor, strand] {
    asio::post(strand, [owner, acceptor] {
      error_code ignored;
      acceptor->cancel(ignored);
    });
  });
  take_connections(acceptor->native_handle());  // Closes handed-over connections that nobody took.
  while (!stop.stop_requested()) {
    tcp::socket socket(acceptor->get_executor());
    error_code error;
    co_await acceptor->async_accept(socket, asio::redirect_error(asio::use_awaitable, error));
    if (error && stop.stop_requested()) break;
    if (error) {  // Usually too many open files, which may be temporary.
      co_await sleep_for(100ms, stop);
      continue;
    }
    take(std::move(socket));
  }
  if (backlog == Backlog::taken && !is_kept_for_successor(acceptor->native_handle()))
    take_backlog(*acceptor, take);
  error_code ignored;
  acceptor->close(ignored);
}

bool is_crowd_too_large(size_t connections) {
  constexpr uint64_t limit_bytes_per_connection = 256 << 10;
  constexpr size_t connections_min = 256;
  const uint64_t limit = program_memory_limit();
  // Refuse connections before memory use reaches the level at which requests are refused.
  return limit > 0 && connections > std::max(connections_min, limit / limit_bytes_per_connection) &&
         resident_bytes() > limit / 4 * 3;
}

Task<> request_stop_after(Duration time, StopSource source, StopToken cancelled) {
  const Wake wake = co_await sleep_for(time, cancelled);
  if (wake == Wake::elapsed) source.request_stop();
}

}  // namespace alloy::net
