#include "net/http/client/transport/plain_connection.h"

#include <array>
#include <netinet/tcp.h>

#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

#include "net/socket/listen.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// The kernel buffers up to this many received bytes while reading is paused.
constexpr int collected_bytes_max = 1 << 20;

std::string peer_text(const PlainConnection::Endpoint& endpoint) {
  return endpoint_text(endpoint.address(), endpoint.port());
}

}  // namespace

std::unexpected<Error> PlainConnection::problem(std::string_view operation,
                                                const error_code& error) const {
  if (auto checked = check(); !checked) return std::unexpected(std::move(checked).error());
  error_code ignored;
  return fail(fmt::format("{} tcp {}->{}: {}: {}", operation,
                          peer_text(socket_.local_endpoint(ignored)), peer_text(peer_), operation,
                          errno_text(error.value())));
}

Result<> PlainConnection::adopt(int native) {
  error_code error;
  socket_.assign(peer_.protocol(), native, error);
  if (error) {
    ::close(native);
    return fail(fmt::format("dial tcp {}: {}", peer_text(peer_), error.message()));
  }
  socket_.non_blocking(true, error);
  return {};
}

Result<> PlainConnection::open_socket() {
  const int opened = ::socket(peer_.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (opened < 0)
    return fail(fmt::format("dial tcp {}: socket: {}", peer_text(peer_), errno_text(errno)));
  const int on = 1;
  // With TCP_NODELAY, the end of a large body is sent without waiting for earlier acknowledgements.
  ::setsockopt(opened, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  keep_alive(opened);
  return adopt(opened);
}

Task<Result<>> PlainConnection::open(std::chrono::seconds timeout, StopToken) {
  CO_TRY(open_socket());
  const TimePoint of_request = deadline();
  const bool is_limited = TimePoint::clock::now() + timeout < of_request;
  if (is_limited) set_deadline(TimePoint::clock::now() + timeout);
  error_code error;
  co_await socket_.async_connect(peer_, asio::redirect_error(asio::use_awaitable, error));
  if (is_expired() && is_limited)
    co_return fail(fmt::format("dial tcp {}: i/o timeout", peer_text(peer_)), ErrorKind::timeout);
  CO_TRY(check());
  if (error) {
    co_return fail(
        fmt::format("dial tcp {}: connect: {}", peer_text(peer_), errno_text(error.value())));
  }
  set_deadline(of_request);
  // Asio keeps polling a socket that it connected for writability, which costs a wake-up per
  // request. It doesn't do that for a socket that is assigned to it already connected.
  const int connected = socket_.release(error);
  if (error) co_return fail(fmt::format("dial tcp {}: {}", peer_text(peer_), error.message()));
  co_return adopt(connected);
}

Task<Result<>> PlainConnection::write(std::string_view head, std::string_view body) {
  const auto parts = [&] { return std::array{asio::buffer(head), asio::buffer(body)}; };
  error_code error;
  // A small request nearly always fits into the socket's buffer.
  remove_sent(socket_.write_some(parts(), error), head, body);
  if (error == asio::error::would_block) error.clear();
  while (!error && (!head.empty() || !body.empty())) {
    // Check again, as a deadline that passes between two operations cancels neither.
    CO_TRY(check());
    const size_t sent = co_await socket_.async_write_some(
        parts(), asio::redirect_error(asio::use_awaitable, error));
    remove_sent(sent, head, body);
  }
  if (error) co_return problem("write", error);
  co_return Result<>();
}

Task<Result<size_t>> PlainConnection::read(char* data, size_t size) {
  CO_TRY(check());
  error_code error(read_errno_, boost::system::system_category());
  if (error) co_return problem("read", error);
  const size_t got = co_await socket_.async_read_some(
      asio::buffer(data, size), asio::redirect_error(asio::use_awaitable, error));
  if (error == asio::error::eof) co_return size_t{0};
  if (error) co_return problem("read", error);
  co_return got;
}

size_t PlainConnection::read_now(char* data, size_t size) {
  const ssize_t got = ::recv(socket_.native_handle(), data, size, MSG_DONTWAIT);
  if (got >= 0) return static_cast<size_t>(got);
  if (errno != EAGAIN && errno != EINTR) read_errno_ = errno;
  return 0;
}

Task<> PlainConnection::pause(Duration duration, StopToken stop) {
  error_code ignored;
  socket_.set_option(asio::socket_base::receive_low_watermark(collected_bytes_max), ignored);
  co_await sleep_for(duration, std::move(stop));
  socket_.set_option(asio::socket_base::receive_low_watermark(1), ignored);
  // Linux before 4.18 doesn't signal data that arrived during the sleep, so check for it.
  if (!check()) co_return;
  co_await socket_.async_wait(asio::socket_base::wait_read,
                              asio::redirect_error(asio::use_awaitable, ignored));
}

void PlainConnection::cancel() {
  error_code ignored;
  socket_.cancel(ignored);
}

bool PlainConnection::is_open_and_silent() {
  char byte = 0;
  return ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

}  // namespace alloy::net
