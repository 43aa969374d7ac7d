#include "net/socket/listen.h"

#include <charconv>
#include <filesystem>
#include <netinet/tcp.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <fmt/format.h>

#include "base/linux/socket_seal.h"
#include "base/system/may_create.h"
#include "net/address.h"
#include "net/socket/dry_run_ports.h"
#include "net/socket/kept_ports.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

namespace {

template <class Protocol>
constexpr std::string_view name_of() {
  return std::is_same_v<Protocol, tcp> ? "tcp" : "udp";
}

template <class Protocol>
std::unexpected<Error> listen_error(std::string_view address, std::string_view why) {
  return fail(fmt::format("listen {} {}: {}", name_of<Protocol>(), address, why));
}

template <class Protocol>
Result<HostPort> parse_address(const std::string& text) {
  const HostPortText parts = split_at_port(text);
  if (!parts.has_port) {
    const bool has_colons = text.contains(':') && !text.starts_with('[');
    return listen_error<Protocol>(
        "address " + text, has_colons ? "too many colons in address" : "missing port in address");
  }
  const std::string_view port = parts.port;
  unsigned number = 0;
  const auto [end, code] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (!port.empty() && (code != std::errc() || end != port.data() + port.size())) {
    return fail(fmt::format("listen {0}: lookup {0}/{1}: unknown port", name_of<Protocol>(), port));
  }
  if (number > 65535) {
    return fail(fmt::format("listen {}: address {}: invalid port", name_of<Protocol>(), port));
  }
  return HostPort{.host = std::string(parts.host), .port = static_cast<uint16_t>(number)};
}

template <class Protocol>
Result<std::vector<typename Protocol::endpoint>> endpoints_of(const AnyExecutor& executor,
                                                              const std::string& text) {
  using Endpoint = typename Protocol::endpoint;
  TRY(const HostPort address, parse_address<Protocol>(text));
  error_code error;
  const auto literal = asio::ip::make_address(address.host, error);
  if (address.host.empty() || (!error && literal.is_unspecified())) {
    return std::vector{Endpoint(Protocol::v6(), address.port),
                       Endpoint(Protocol::v4(), address.port)};
  }
  if (!error) return std::vector{Endpoint(literal, address.port)};
  typename Protocol::resolver resolver(executor);
  const auto found = resolver.resolve(address.host, std::to_string(address.port),
                                      Protocol::resolver::passive, error);
  if (error || found.empty()) {
    return fail(
        fmt::format("listen {}: lookup {}: no such host", name_of<Protocol>(), address.host));
  }
  // Like Go, listen on only one address of the name, preferably IPv4.
  for (const auto& entry : found) {
    if (entry.endpoint().address().is_v4()) return std::vector{entry.endpoint()};
  }
  return std::vector{found.begin()->endpoint()};
}

template <class Protocol, class Socket>
Result<> bind_to(Socket& socket, const typename Protocol::endpoint& endpoint,
                 std::string_view text) {
  error_code error;
  const auto step = [&](std::string_view what) -> Result<> {
    if (!error) return {};
    return listen_error<Protocol>(text, fmt::format("{}: {}", what, errno_text(error.value())));
  };
  socket.open(endpoint.protocol(), error);
  TRY(step("socket"));
  if constexpr (std::is_same_v<Protocol, tcp>)
    socket.set_option(asio::socket_base::reuse_address(true), error);
  // An IPv6 socket for every address takes IPv4 as well.
  if (endpoint.address().is_v6()) socket.set_option(asio::ip::v6_only(false), error);
  socket.bind(endpoint, error);
  TRY(step("bind"));
  if constexpr (std::is_same_v<Protocol, tcp>) {
    keep_alive(socket.native_handle());  // Accepted sockets inherit this setting.
    // In a dry run, clients are kept out until a server has the socket, because a refused reload
    // would lose what they have sent.
    if (DryRunPorts::of(socket.get_executor()) != nullptr) seal_socket(socket.native_handle());
    socket.listen(asio::socket_base::max_listen_connections, error);
    TRY(step("listen"));
  }
  // KeptPorts duplicates descriptors, and Asio only expects that of one given to assign().
  socket.assign(endpoint.protocol(), socket.release(error), error);
  return step("socket");
}

template <class Protocol>
BoundPort bound_port_of(const typename Protocol::endpoint& endpoint) {
  return {.port = fmt::format("{} {}", name_of<Protocol>(), endpoint.port()),
          .host = endpoint.address().is_unspecified() ? "" : endpoint.address().to_string()};
}

// Binds the first endpoint that works, so a kernel without IPv6 falls back to IPv4.
template <class Protocol, class Socket>
Result<Socket> open(const AnyExecutor& executor, const std::string& address) {
  TRY(const auto endpoints, endpoints_of<Protocol>(executor, address));
  const BoundPort where = bound_port_of<Protocol>(endpoints.front());
  DryRunPorts* const dry_run = DryRunPorts::of(executor);
  const auto give = [&](Socket socket) {
    KeptPorts::note_given(socket.native_handle(), where);
    if (dry_run != nullptr) dry_run->note_bound(where);
    return socket;
  };
  if (const int kept = dry_run == nullptr ? KeptPorts::take(where) : -1; kept >= 0) {
    Socket socket(executor);
    error_code error;
    unseal_socket(kept);
    socket.assign(endpoints.front().protocol(), kept, error);
    if (!error) return give(std::move(socket));
    ::close(kept);
  }
  Result<> bound;
  for (const auto& endpoint : endpoints) {
    Socket socket(executor);
    bound = bind_to<Protocol>(socket, endpoint, address);
    if (bound) return give(std::move(socket));
    // IPv6 clients must not be left out only because somebody else had the port for a moment.
    if (is_address_in_use(bound.error())) break;
  }
  return std::unexpected(std::move(bound).error());
}

template <class Protocol, class Socket>
Result<Socket> open_or_note(const AnyExecutor& executor, const std::string& address) {
  Result<Socket> opened = open<Protocol, Socket>(executor, address);
  DryRunPorts* const dry_run = opened ? nullptr : DryRunPorts::of(executor);
  if (dry_run == nullptr) return opened;
  DryRunPorts::RefusedBind refused{.port = {}, .host = {}, .error = opened.error()};
  const auto endpoints = endpoints_of<Protocol>(executor, address);
  if (endpoints && is_address_in_use(opened.error())) {
    const BoundPort wanted = bound_port_of<Protocol>(endpoints->front());
    refused.port = wanted.port;
    refused.host = wanted.host;
  }
  dry_run->note(std::move(refused));
  return open<Protocol, Socket>(executor, DryRunPorts::stand_in_address);
}

// A process that was killed leaves its socket file behind, although nothing listens there any more.
bool is_abandoned(const sockaddr_un& address) {
  // Any other file refuses a connection too, and must not be deleted.
  if (std::error_code ignored; !std::filesystem::is_socket(address.sun_path, ignored)) return false;
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) return false;
  const bool is_refused =
      ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
      errno == ECONNREFUSED;
  ::close(socket);
  return is_refused;
}

bool bind_unix(int socket, const sockaddr_un& address) {
  const auto* generic = reinterpret_cast<const sockaddr*>(&address);
  if (::bind(socket, generic, sizeof address) == 0) return true;
  if (errno != EADDRINUSE) return false;
  if (is_abandoned(address)) ::unlink(address.sun_path);
  return ::bind(socket, generic, sizeof address) == 0;
}

}  // namespace

Result<tcp::acceptor> listen_tcp(const AnyExecutor& executor, const std::string& address) {
  return open_or_note<tcp, tcp::acceptor>(executor, address);
}

Result<udp::socket> bind_udp(const AnyExecutor& executor, const std::string& address) {
  return open_or_note<udp, udp::socket>(executor, address);
}

// These are the times of Go's dialers and listeners.
void keep_alive(int socket) {
  const int on = 1;
  const int seconds = 15;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
}

std::string endpoint_text(const asio::ip::address& address, uint16_t port) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return endpoint_text(asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()), port);
  return join_host_port(address.to_string(), port);
}

Result<tcp::acceptor> listen_unix(const AnyExecutor& executor, const std::string& path) {
  const auto refuse = [&](int error) {
    return fail(fmt::format("listen unix {}: bind: {}", path, errno_text(error)));
  };
  sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof address.sun_path) return refuse(EINVAL);
  path.copy(address.sun_path, path.size());
  if (DryRunPorts* const dry_run = DryRunPorts::of(executor)) {
    if (::access(path.c_str(), F_OK) == 0 && !is_abandoned(address))
      dry_run->note({"unix " + path, "", refuse(EADDRINUSE).error()});
    else if (const std::error_code problem = why_no_file(path))
      dry_run->note({"", "", refuse(problem.value()).error()});
    return listen_tcp(executor, DryRunPorts::stand_in_address);
  }
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return refuse(errno);
  if (!bind_unix(socket, address) || ::listen(socket, SOMAXCONN) != 0) {
    const int error = errno;
    ::close(socket);
    return refuse(error);
  }
  tcp::acceptor acceptor(executor);
  acceptor.assign(tcp::v4(), socket);
  return acceptor;
}

}  // namespace alloy::net
