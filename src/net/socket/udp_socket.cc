#include "net/socket/udp_socket.h"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/linux/socket_drops.h"
#include "base/linux/socket_seal.h"
#include "net/socket/listen.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

struct UdpSocket::State {
  explicit State(udp::socket s) : socket(std::move(s)) {}
  udp::socket socket;
  std::string address;
  udp::endpoint sender;  // The sender of the last datagram.
  uint32_t dropped = 0;
  bool is_stopped = false;
  bool is_sealed = false;
  // Limits the draining of a socket kept for another server, as senders could feed it for ever.
  int64_t bytes_left = INT64_MAX;
};

namespace {

// Returns the sender's address. An IPv4-mapped address is shown as IPv4.
std::string sender_text(const udp::endpoint& sender) {
  const auto address = sender.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string();
  return address.to_string();
}

}  // namespace

UdpSocket::UdpSocket(std::shared_ptr<State> state) : state_(std::move(state)) {}
// A reload may have begun to keep the socket since it was sealed.
UdpSocket::~UdpSocket() {
  if (state_->is_sealed) unseal_socket(state_->socket.native_handle());
}

Result<std::unique_ptr<UdpSocket>> UdpSocket::open(AnyExecutor executor, const std::string& address,
                                                   int buffer_bytes) {
  TRY(auto socket, bind_udp(executor, address));
  error_code ignored;
  socket.set_option(asio::socket_base::receive_buffer_size(buffer_bytes), ignored);
  socket.non_blocking(true, ignored);
  auto state = std::make_shared<State>(std::move(socket));
  const udp::endpoint endpoint = state->socket.local_endpoint(ignored);
  state->address = endpoint_text(endpoint.address(), endpoint.port());
  std::unique_ptr<UdpSocket> opened(new UdpSocket(std::move(state)));
  opened->take_dropped();  // A reload may have handed the socket on.
  return opened;
}

std::string UdpSocket::address() const { return state_->address; }

Task<Result<UdpSocket::Datagram>> UdpSocket::receive(char* data, size_t size, StopToken stop) {
  const auto state = state_;
  const AnyExecutor strand = co_await asio::this_coro::executor;
  std::stop_callback on_stop(stop, [state, strand] {
    asio::post(strand, [state] {
      error_code ignored;
      state->socket.cancel(ignored);
    });
  });
  if (stop.stop_requested()) co_return receive_rest(data, size);
  error_code error;
  const size_t got = co_await state->socket.async_receive_from(
      asio::buffer(data, size), state->sender, asio::redirect_error(asio::use_awaitable, error));
  if (error && stop.stop_requested()) co_return receive_rest(data, size);
  if (error && got == 0) co_return fail("read udp: " + errno_text(error.value()));
  co_return Datagram{
      .size = got, .sender = sender_text(state->sender), .sender_port = state->sender.port()};
}

// Waiting datagrams are read even if the socket is kept for a reload, as no server may take it
// over.
Result<UdpSocket::Datagram> UdpSocket::receive_rest(char* data, size_t size) {
  if (!std::exchange(state_->is_stopped, true)) {
    const int socket = state_->socket.native_handle();
    state_->is_sealed = !is_kept_for_successor(socket) && seal_socket(socket);
    asio::socket_base::receive_buffer_size buffer;
    error_code ignored;
    state_->socket.get_option(buffer, ignored);
    // Asio reports half of the real size of Linux's receive buffer.
    if (!state_->is_sealed) state_->bytes_left = 2 * int64_t{buffer.value()};
  }
  Datagram datagram = receive_now(data, size);
  if (datagram.sender.empty()) return fail("stopped", ErrorKind::stopped);
  return datagram;
}

UdpSocket::Datagram UdpSocket::receive_now(char* data, size_t size) {
  if (state_->bytes_left < 0) return {};
  error_code error;
  const size_t got =
      state_->socket.receive_from(asio::buffer(data, size), state_->sender, 0, error);
  if (error && state_->is_stopped) state_->bytes_left = -1;
  if (error) return {};
  state_->bytes_left -= static_cast<int64_t>(got) + 1;
  return {.size = got, .sender = sender_text(state_->sender), .sender_port = state_->sender.port()};
}

uint32_t UdpSocket::take_dropped() {
  const uint32_t dropped = dropped_packets(state_->socket.native_handle());
  return dropped - std::exchange(state_->dropped, dropped);
}

void UdpSocket::answer(std::string_view datagram) {
  error_code ignored;
  state_->socket.send_to(asio::buffer(datagram), state_->sender, 0, ignored);
}

}  // namespace alloy::net
