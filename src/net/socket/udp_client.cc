#include "net/socket/udp_client.h"

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "net/socket/dial.h"
#include "net/socket/dns.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

namespace {

constexpr size_t datagram_size_max = 64 << 10;

}  // namespace

struct UdpClient::State {
  explicit State(const AnyExecutor& strand) : executor(strand), socket(strand), timer(strand) {}

  std::unexpected<Error> problem(std::string_view what, const error_code& error) const {
    return fail(fmt::format("{} udp {}: {}", what, peer, errno_text(error.value())));
  }

  AnyExecutor executor;
  udp::socket socket;
  asio::steady_timer timer;
  std::string peer;
  // The receive buffer isn't zeroed, so that only the pages that datagrams need are touched.
  std::unique_ptr<char[]> buffer = std::make_unique_for_overwrite<char[]>(datagram_size_max);
};

UdpClient::UdpClient(std::shared_ptr<State> state) : state_(std::move(state)) {}
UdpClient::~UdpClient() {
  error_code ignored;
  state_->socket.close(ignored);
}

Task<Result<std::unique_ptr<UdpClient>>> UdpClient::connect(std::string address,
                                                            uint16_t port_usual,
                                                            AnyExecutor blocking) {
  CO_TRY(HostPort place, split_host_port(address, port_usual));
  if (address.starts_with(':') && place.host.empty()) place.host = address_without_host;
  CO_TRY(const auto addresses, co_await lookup_host(std::move(blocking), place.host));
  if (addresses.empty()) co_return fail("no address for " + place.host);
  auto state = std::make_shared<State>(co_await asio::this_coro::executor);
  state->peer = join_host_port(addresses.front(), place.port);
  error_code error;
  const auto ip = asio::ip::make_address(addresses.front(), error);
  if (!error) {
    const udp::endpoint endpoint(ip, place.port);
    state->socket.open(endpoint.protocol(), error);
    if (!error) state->socket.connect(endpoint, error);
  }
  if (error) co_return state->problem("dial", error);
  co_return std::unique_ptr<UdpClient>(new UdpClient(std::move(state)));
}

Result<> UdpClient::send(std::string_view datagram) {
  error_code error;
  state_->socket.send(asio::buffer(datagram), 0, error);
  if (error) return state_->problem("write", error);
  return {};
}

Task<Result<std::string>> UdpClient::receive(SteadyTime deadline, StopToken stop) {
  // The timer and stop callbacks may run after this call has returned. They must not end a later
  // receive().
  const auto state = state_;
  const auto is_over = std::make_shared<bool>(false);
  bool is_expired = false;
  state->timer.expires_at(deadline);
  state->timer.async_wait([state, is_over, &is_expired](const error_code& error) {
    if (error || *is_over) return;
    is_expired = true;
    error_code ignored;
    state->socket.cancel(ignored);
  });
  std::stop_callback on_stop(stop, [state, is_over] {
    asio::post(state->executor, [state, is_over] {
      error_code ignored;
      if (!*is_over) state->socket.cancel(ignored);
    });
  });
  error_code error;
  const size_t size =
      co_await state->socket.async_receive(asio::buffer(state->buffer.get(), datagram_size_max),
                                           asio::redirect_error(asio::use_awaitable, error));
  *is_over = true;
  state->timer.cancel();
  if (is_expired)
    co_return fail(fmt::format("read udp {}: i/o timeout", state->peer), ErrorKind::timeout);
  if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
  if (error) co_return state->problem("read", error);
  co_return std::string(state->buffer.get(), size);
}

}  // namespace alloy::net
