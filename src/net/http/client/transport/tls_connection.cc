#include "net/http/client/transport/tls_connection.h"

#include <algorithm>
#include <array>
#include <sys/uio.h>

#include <fmt/format.h>

#include "net/http/client/transport/reach_server.h"

namespace alloy::net {

TlsConnection::~TlsConnection() {
  if (stream_) stream_->end_sending();
}

Task<Result<>> TlsConnection::open(std::chrono::seconds timeout, StopToken stop) {
  const TimePoint until = std::min(deadline(), TimePoint::clock::now() + timeout);
  auto stream = co_await reach_server(std::exchange(exchange_, nullptr),
                                      std::exchange(url_, nullptr), "\x08http/1.1", until, stop);
  if (stream) {
    stream_ = *std::move(stream);
    co_return check();
  }
  if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
  if (TimePoint::clock::now() >= deadline())
    co_return fail("context deadline exceeded", ErrorKind::timeout);
  co_return std::unexpected(std::move(stream).error());
}

Task<Result<>> TlsConnection::write(std::string_view head, std::string_view body) {
  while (!head.empty() || !body.empty() || stream_->has_unsent()) {
    // Check again, as a deadline that passes between two operations cancels neither.
    CO_TRY(check());
    const std::array pieces = {iovec{const_cast<char*>(head.data()), head.size()},
                               iovec{const_cast<char*>(body.data()), body.size()}};
    const Transferred sent = co_await stream_->write_some(pieces);
    if (sent.state == Transfer::failed) co_return problem("write");
    remove_sent(sent.size, head, body);
  }
  co_return Result<>();
}

Task<Result<size_t>> TlsConnection::read(char* data, size_t size) {
  CO_TRY(check());
  const Transferred got = co_await stream_->read_some(data, size);
  if (got.state == Transfer::failed) co_return problem("read");
  co_return got.size;
}

bool TlsConnection::is_open_and_silent() {
  char byte = 0;
  return stream_->read(&byte, 1).state == Transfer::waits;
}

void TlsConnection::cancel() {
  if (stream_) stream_->cancel();
}

// Go names the addresses if the system has failed, but not if TLS has.
std::unexpected<Error> TlsConnection::problem(std::string_view operation) const {
  if (auto checked = check(); !checked) return std::unexpected(std::move(checked).error());
  const std::string& why = stream_->problem();
  if (!why.starts_with(operation)) return fail(why);
  return fail(fmt::format("{} tcp {}->{}: {}", operation, stream_->local_address(),
                          stream_->remote_address(), why));
}

}  // namespace alloy::net
