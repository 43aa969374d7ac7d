#include "net/socket/dial.h"

#include <charconv>

#include "net/socket/lookup_until.h"

namespace alloy::net {

Result<HostPort> split_host_port(std::string_view address, uint16_t port_usual) {
  const size_t colon = address.rfind(':');
  const size_t bracket = address.rfind(']');
  const bool is_bare_ipv6 = bracket == address.npos && address.find(':') != colon;
  const bool has_port =
      colon != address.npos && !is_bare_ipv6 && (bracket == address.npos || colon > bracket);
  HostPort result{.host = std::string(address.substr(0, has_port ? colon : address.size())),
                  .port = port_usual};
  if (result.host.starts_with('[') && result.host.ends_with(']'))
    result.host = result.host.substr(1, result.host.size() - 2);
  if (!has_port) return result;
  const std::string_view port = address.substr(colon + 1);
  const char* end = port.data() + port.size();
  if (port.empty() || std::from_chars(port.data(), end, result.port).ptr != end)
    return fail("unknown port in address " + std::string(address), ErrorKind::invalid);
  return result;
}

Task<Result<std::unique_ptr<ClientConnection>>> dial(DialOptions options, AnyExecutor blocking,
                                                     SteadyTime deadline, StopToken stop) {
  Result<std::unique_ptr<ClientConnection>> connection = fail("no address for " + options.address);
  std::string name;
  if (options.address.starts_with('/')) {
    connection = co_await ClientConnection::connect({.unix_socket = options.address}, deadline,
                                                    std::move(stop));
  } else {
    CO_TRY(HostPort place, split_host_port(options.address, options.port_usual));
    CO_TRY(const auto addresses, co_await lookup_host_until(std::move(blocking), place.host,
                                                            AddressFamily::any, deadline, stop));
    for (const std::string& ip : addresses) {
      connection =
          co_await ClientConnection::connect({.address = ip, .port = place.port}, deadline, stop);
      if (connection || connection.error().kind() != ErrorKind::failed) break;
    }
    name = std::move(place.host);
  }
  if (connection && options.tls)
    CO_TRY(co_await (*connection)->start_tls(*std::move(options.tls), std::move(name)));
  co_return connection;
}

}  // namespace alloy::net
