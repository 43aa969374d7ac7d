#include "net/grpc/dial.h"

#include <sys/uio.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "net/socket/deadline.h"
#include "net/socket/listen.h"
#include "net/socket/system_error.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;
using boost::system::error_code;
using Protocol = asio::generic::stream_protocol;

namespace {

constexpr size_t proxy_answer_bytes_max = 16 << 10;

Result<Protocol::endpoint> address_of(const Endpoint& endpoint) {
  if (!endpoint.unix_socket.empty()) {
    try {
      return Protocol::endpoint(asio::local::stream_protocol::endpoint(endpoint.unix_socket));
    } catch (const boost::system::system_error&) {  // Only for a path that is too long.
      return fail("dial unix " + endpoint.unix_socket + ": invalid argument", ErrorKind::invalid);
    }
  }
  error_code error;
  const auto address = asio::ip::make_address(endpoint.address, error);
  if (error) return fail("not an IP address: " + endpoint.address, ErrorKind::invalid);
  return Protocol::endpoint(asio::ip::tcp::endpoint(address, endpoint.port));
}

std::string name_of(const Endpoint& endpoint) {
  if (!endpoint.unix_socket.empty()) return "dial unix " + endpoint.unix_socket;
  return fmt::format(
      fmt::runtime(endpoint.address.contains(':') ? "dial tcp [{}]:{}" : "dial tcp {}:{}"),
      endpoint.address, endpoint.port);
}

// Closes the wire when the time is over; whatever waits for it fails then.
class Limit {
 public:
  Limit(Wire& wire, Duration timeout, const AnyExecutor& strand)
      : deadline_(strand, [this, &wire] {
          is_over_ = true;
          wire.close();
        }) {
    deadline_.set(timeout);
  }
  bool is_over() const { return is_over_; }

 private:
  bool is_over_ = false;
  Deadline deadline_;
};

std::string connect_request(const Endpoint& endpoint, const std::string& user_agent) {
  std::string request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\nUser-Agent: {1}\r\n",
                                    endpoint.behind_proxy, user_agent);
  if (!endpoint.proxy_authorization.empty())
    request += fmt::format("Proxy-Authorization: {}\r\n", endpoint.proxy_authorization);
  return request + "\r\n";
}

// Has a proxy connect us further (RFC 9110, section 9.3.6). What follows its answer is the server's
// already, so the answer is read byte by byte.
Task<Result<>> pass_proxy(Wire& wire, const std::string& request) {
  const iovec piece{const_cast<char*>(request.data()), request.size()};
  const Transferred sent = wire.write({&piece, 1});
  if (sent.size != request.size()) co_return fail("failed to write the HTTP request");
  std::string answer;
  while (!answer.ends_with("\r\n\r\n")) {
    char next = 0;
    const Transferred got = wire.read(&next, 1);
    if (got.state == Transfer::waits) {
      co_await wire.until_readable();
    } else if (got.state != Transfer::done || answer.size() == proxy_answer_bytes_max) {
      co_return fail("reading server HTTP response: unexpected EOF");
    } else {
      answer += next;
    }
  }
  if (answer.starts_with("HTTP/1.") && answer.substr(8, 4) == " 200") co_return Result<>();
  co_return fail("failed to do connect handshake, response: " +
                 answer.substr(0, answer.find('\r')));
}

std::unexpected<Error> dialing(std::string_view why, ErrorKind kind = ErrorKind::failed) {
  return fail(fmt::format("transport: Error while dialing: {}", why), kind);
}

}  // namespace

Task<Result<std::unique_ptr<Wire>>> dial(Endpoint endpoint, DialOptions options, Duration timeout) {
  CO_TRY(const Protocol::endpoint address, address_of(endpoint));
  const AnyExecutor strand = co_await asio::this_coro::executor;
  const SteadyTime begin = real_clock().steady();
  auto wire = std::make_unique<Wire>(Wire::Socket(strand));
  {
    const Limit limit(*wire, timeout, strand);
    const error_code error = co_await wire->connect(address);
    if (limit.is_over()) co_return dialing(name_of(endpoint) + ": i/o timeout", ErrorKind::timeout);
    if (error) co_return dialing(name_of(endpoint) + ": connect: " + errno_text(error.value()));
    if (!endpoint.behind_proxy.empty()) {
      const std::string request = connect_request(endpoint, options.user_agent);
      const auto passed = co_await pass_proxy(*wire, request);
      if (limit.is_over()) co_return dialing("i/o timeout", ErrorKind::timeout);
      if (!passed) co_return dialing(passed.error().message());
    }
  }
  if (options.tls) {
    const Duration left = timeout - (real_clock().steady() - begin);
    const auto secured =
        co_await wire->start_tls(*options.tls, options.server_name, std::max(left, Duration(1)));
    if (!secured) {
      co_return fail("transport: authentication handshake failed: " + secured.error().message(),
                     secured.error().kind());
    }
  }
  co_return wire;
}

}  // namespace alloy::net::grpc
