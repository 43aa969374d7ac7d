#include "net/socket/open_stream.h"

#include <sys/socket.h>

#include "net/socket/listen.h"
#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using boost::asio::ip::tcp;

// Opens a stream and closes it again, on its strand.
Task<Opened> try_opening(std::vector<Destination> destinations, OpenOptions options,
                         int* is_kept_alive) {
  Opened opened = co_await open_stream(std::move(destinations), std::move(options),
                                       real_clock().steady() + 60s, {});
  if (!opened.stream) co_return opened;
  socklen_t size = sizeof *is_kept_alive;
  ::getsockopt((*opened.stream)->socket().native_handle(), SOL_SOCKET, SO_KEEPALIVE, is_kept_alive,
               &size);
  (*opened.stream)->close();
  co_return opened;
}

TEST_CASE("an address that is silent doesn't hold up the next, and both ends are kept alive") {
  Executor executor(1);
  // The system drops further attempts to connect while the queue of a listener is full.
  tcp::acceptor silent = listen_tcp(executor.any(), "127.0.0.1:0").value();
  silent.listen(0);
  const test::RawConnection filler(silent.local_endpoint().port());
  tcp::acceptor working = listen_tcp(executor.any(), "127.0.0.1:0").value();
  int is_kept_alive = 0;
  const Opened opened =
      test::wait_for(executor, try_opening({{"127.0.0.1", silent.local_endpoint().port()},
                                            {"127.0.0.1", working.local_endpoint().port()}},
                                           {}, &is_kept_alive));
  REQUIRE(opened.stream);
  REQUIRE(opened.destination == 1);
  CHECK(is_kept_alive == 1);
  tcp::socket::keep_alive accepted;
  working.accept().get_option(accepted);
  CHECK(accepted.value());
}

TEST_CASE("the refusal of a proxy is named") {
  Executor executor(1);
  const test::RawServer proxy("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n",
                              test::RawServer::After::keep_open);
  int is_kept_alive = 0;
  const Opened opened =
      test::wait_for(executor, try_opening({{"127.0.0.1", proxy.port()}},
                                           {.behind_proxy = "backend.test:443"}, &is_kept_alive));
  REQUIRE_FALSE(opened.stream);
  CHECK(opened.stream.error().message() ==
        "the proxy answered CONNECT with 407 Proxy Authentication Required");
}

TEST_CASE("an IPv4 peer of a socket for both families is shown as IPv4") {
  CHECK(endpoint_text(boost::asio::ip::make_address("::ffff:10.0.0.1"), 80) == "10.0.0.1:80");
  CHECK(endpoint_text(boost::asio::ip::make_address("::1"), 80) == "[::1]:80");
}

}  // namespace
}  // namespace alloy::net
