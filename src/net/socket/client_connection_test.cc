#include "net/socket/client_connection.h"

#include <boost/asio/ip/tcp.hpp>
#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/socket/dial.h"

namespace alloy::net {
namespace {

Task<> write_to_closed_peer(Executor* executor) {
  namespace ip = boost::asio::ip;
  ip::tcp::acceptor acceptor(executor->any(), ip::tcp::endpoint(ip::address_v4::loopback(), 0));
  const DialOptions options{.address = "127.0.0.1", .port_usual = acceptor.local_endpoint().port()};
  const auto dialed =
      co_await dial(options, executor->blocking(), real_clock().steady() + 1min, StopToken());
  CHECK(dialed.has_value());
  if (!dialed) co_return;
  ClientConnection& connection = **dialed;
  acceptor.accept().close();
  char byte = 0;
  Result<size_t> got = co_await connection.read(&byte, 1);
  CHECK(connection.check_reset().has_value());
  const Result<> written = co_await connection.write("lost");
  CHECK(written.has_value());
  // Reads only fail at the deadline.
  while (got && connection.check_reset()) got = co_await connection.read(&byte, 1);
  CHECK(got.has_value());
}

}  // namespace

TEST_CASE("a write into a connection that the peer has closed shows as a reset") {
  Executor executor(1);
  executor.run(write_to_closed_peer(&executor));
}

}  // namespace alloy::net
