#include "net/socket/dial.h"

#include "net/socket/lookup_until.h"

namespace alloy::net {

Task<Result<std::unique_ptr<ClientConnection>>> dial(DialOptions options, AnyExecutor blocking,
                                                     SteadyTime deadline, StopToken stop) {
  HostPort place;
  std::vector<Destination> destinations;
  if (options.address.starts_with('/')) {
    destinations.push_back({.unix_socket = options.address});
  } else {
    CO_TRY(place, split_host_port(options.address, options.port_usual));
    if (options.address.starts_with(':') && place.host.empty()) place.host = address_without_host;
    CO_TRY(const auto addresses, co_await lookup_host_until(std::move(blocking), place.host,
                                                            AddressFamily::any, deadline, stop));
    destinations = destinations_at(addresses, place.port);
  }
  CO_TRY(auto connection, co_await ClientConnection::connect_to_any(std::move(destinations),
                                                                    deadline, std::move(stop)));
  // As in Go, TLS over a unix socket needs a server name or no verification.
  if (options.tls)
    CO_TRY(co_await connection->start_tls(*std::move(options.tls), std::move(place.host)));
  co_return connection;
}

}  // namespace alloy::net
