#include "net/socket/transport.h"

#include <array>
#include <sys/socket.h>
#include <sys/uio.h>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

#include "net/socket/deadline.h"
#include "net/socket/socket_stream.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// The timeout for reading the rest of the data.
constexpr Duration linger_timeout = 1s;
constexpr size_t goodbye_bytes_max = 256 << 10;
// The kernel buffers at most this much of the expected data before it wakes the reader.
constexpr size_t kept_back_max = 1 << 20;
// The longest that the kernel may hold data back: the peer may be slow, and Linux before 4.18 can't
// buffer it all. A shorter time would cost more, as the timer wakes a thread about once per period.
constexpr Duration kept_back_time_max = 250ms;

std::unexpected<Error> timed_out(std::string_view step) {
  return fail(fmt::format("{}: i/o timeout", step), ErrorKind::timeout);
}

class TimedStream final : public Transport {
 public:
  TimedStream(const AnyExecutor& strand, SocketStream::Socket socket,
              std::shared_ptr<TlsContext> tls)
      : stream_(std::make_shared<SocketStream>(strand, std::move(socket))),
        tls_(std::move(tls)),
        read_deadline_(strand, [this] { expire(is_read_expired_); }),
        write_deadline_(strand, [this] { expire(is_write_expired_); }) {}

  Task<Result<>> handshake(Duration timeout) override {
    if (!tls_) co_return Result<>{};
    char first = 0;
    const auto peeked = co_await receive(&first, 1, MSG_PEEK, timeout);
    if (!peeked) co_return is_read_expired_ ? timed_out("tls") : fail(peeked.error().message());
    // A TLS record of a handshake starts with 22; a method of HTTP with a letter.
    if (first < 'A' || first > 'Z') co_return co_await stream_->accept_tls(tls_, timeout);
    std::ignore = co_await write(
        "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n", {},
        timeout);
    co_return fail("tls: client sent an HTTP request to an HTTPS server");
  }

  Task<Result<size_t>> read(char* data, size_t size, Duration timeout) override {
    return tls_ ? decrypt(data, size, timeout) : receive(data, size, 0, timeout);
  }

  // Data comes out of TLS record by record.
  Task<Result<size_t>> read_whole(char* data, size_t size, Duration timeout) override {
    return tls_ ? decrypt(data, size, timeout) : receive_whole(data, size, timeout);
  }

  Task<Result<>> wait_for_data(Duration timeout) override {
    if (stream_->may_have_records()) {
      // A peer that never stops sending must not keep the thread for itself.
      co_await asio::post(asio::use_awaitable);
      co_return Result<>();
    }
    char first = 0;
    CO_TRY(co_await receive(&first, 1, MSG_PEEK, timeout));
    co_return Result<>();
  }

  Task<Result<>> write(std::string_view first, std::string_view second, Duration timeout) override {
    is_write_expired_ = false;
    while (!first.empty() || !second.empty() || stream_->has_unsent()) {
      const std::array<iovec, 2> pieces = {{{const_cast<char*>(first.data()), first.size()},
                                            {const_cast<char*>(second.data()), second.size()}}};
      // Most answers fit into the socket's buffer: then there is nothing to wait for.
      Transferred sent = stream_->write(pieces);
      if (sent.state == Transfer::waits) {
        write_deadline_.set(timeout);
        sent = co_await stream_->write_some(pieces);
        write_deadline_.clear();
      }
      if (sent.state == Transfer::failed)
        co_return is_write_expired_ ? timed_out("write") : fail(stream_->problem());
      const size_t of_first = std::min(sent.size, first.size());
      first.remove_prefix(of_first);
      second.remove_prefix(sent.size - of_first);
    }
    co_return Result<>{};
  }

  Task<> shut_down(Goodbye goodbye) override {
    stream_->end_sending();
    char scrap[4096];
    for (size_t total = 0; goodbye == Goodbye::lingering && total < goodbye_bytes_max;) {
      const auto got = co_await receive(scrap, sizeof scrap, 0, linger_timeout);
      if (!got || *got == 0) break;
      total += *got;
    }
    close();
  }

  void cancel() override { stream_->cancel(); }

  // The timers are stopped here, because the destructor may run on another strand.
  void close() override {
    stream_->close();
    read_deadline_.stop();
    write_deadline_.stop();
  }

  const std::shared_ptr<SocketStream>& stream() const override { return stream_; }
  const std::string& remote_address() const override { return stream_->remote_address(); }
  std::string local_address() override { return stream_->local_address(); }
  bool is_secure() const override { return tls_ != nullptr; }
  bool negotiated_http2() const override { return stream_->protocol() == "h2"; }
  std::string client_common_name() const override { return stream_->peer_common_name(); }

 private:
  Task<Result<size_t>> decrypt(char* data, size_t size, Duration timeout) {
    is_read_expired_ = false;
    read_deadline_.set(timeout);
    const Transferred got = co_await stream_->read_some(data, size);
    read_deadline_.clear();
    if (got.state != Transfer::failed) co_return got.size;
    co_return is_read_expired_ ? timed_out("read") : fail(stream_->problem());
  }

  // Reads from the socket itself, which takes fewer system calls than waiting for it first.
  Task<Result<size_t>> receive(char* data, size_t size, int flags, Duration timeout) {
    error_code error;
    is_read_expired_ = false;
    read_deadline_.set(timeout);
    const size_t got = co_await stream_->socket().async_receive(
        asio::buffer(data, size), flags, asio::redirect_error(asio::use_awaitable, error));
    read_deadline_.clear();
    if (!error || error == asio::error::eof) co_return got;
    co_return is_read_expired_ ? timed_out("read") : fail("read: " + errno_text(error.value()));
  }

  // The system wakes us once for all of the data, instead of once for each packet.
  Task<Result<size_t>> receive_whole(char* data, size_t size, Duration timeout) {
    const ssize_t there = ::recv(stream_->socket().native_handle(), data, size, MSG_DONTWAIT);
    if (there == 0 || std::cmp_equal(there, size)) co_return static_cast<size_t>(there);
    const size_t filled = there > 0 ? static_cast<size_t>(there) : 0;
    wake_at(std::min(size - filled, kept_back_max));
    const Duration first_timeout =
        timeout > Duration::zero() ? std::min(timeout, kept_back_time_max) : kept_back_time_max;
    auto more = co_await receive(data + filled, size - filled, 0, first_timeout);
    wake_at(1);
    if (!more && is_read_expired_)
      more = co_await receive(data + filled, size - filled, 0, timeout);
    // If some bytes have arrived, return them; the next call gets the same error.
    if (!more && filled == 0) co_return more;
    co_return filled + more.value_or(0);
  }

  void wake_at(size_t bytes) {
    error_code ignored;
    stream_->socket().set_option(asio::socket_base::receive_low_watermark(static_cast<int>(bytes)),
                                 ignored);
  }

  void expire(bool& flag) {
    flag = true;
    cancel();
  }

  const std::shared_ptr<SocketStream> stream_;
  const std::shared_ptr<TlsContext> tls_;
  bool is_read_expired_ = false;
  bool is_write_expired_ = false;
  Deadline read_deadline_;
  Deadline write_deadline_;
};

}  // namespace

std::shared_ptr<Transport> Transport::create(AnyExecutor strand, asio::ip::tcp::socket socket,
                                             std::shared_ptr<TlsContext> tls) {
  return std::make_shared<TimedStream>(strand, std::move(socket), std::move(tls));
}

}  // namespace alloy::net
