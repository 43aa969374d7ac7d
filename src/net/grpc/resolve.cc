#include "net/grpc/resolve.h"

#include "net/address.h"
#include "net/http/client/proxy.h"
#include "net/socket/dns.h"
#include "net/url.h"

namespace alloy::net::grpc {

Task<Result<std::vector<Endpoint>>> resolve_target(Target target, ClientOptions options,
                                                   std::function<AnyExecutor()> blocking) {
  if (!target.unix_socket.empty())
    co_return std::vector{Endpoint{.destination = {.unix_socket = target.unix_socket}}};
  Endpoint found;
  HostPort next{options.address.empty() ? target.host : options.address, target.port};
  const Url server{.scheme = "https", .host = join_host_port(target.host, target.port)};
  const std::string proxy = options.uses_proxy && options.address.empty()
                                ? choose_proxy({.from_environment = true}, server)
                                : "";
  if (!proxy.empty()) {
    CO_TRY(const Url url, parse_proxy(proxy));
    CO_TRY(next, split_host_port(url.host, 0));
    found.behind_proxy = server.host;
    if (url.has_user) found.proxy_authorization = proxy_authorization(url);
  }
  std::vector<std::string> addresses = {next.host};
  if (!is_ip_address(next.host)) {
    auto looked_up = co_await lookup_host(blocking(), next.host);
    if (!looked_up) {
      co_return fail("dns: A record lookup error: " + looked_up.error().message(),
                     looked_up.error().kind());
    }
    addresses = *std::move(looked_up);
  }
  if (addresses.empty()) co_return fail("produced zero addresses");
  std::vector<Endpoint> endpoints;
  for (Destination& destination : destinations_at(addresses, next.port)) {
    found.destination = std::move(destination);
    endpoints.push_back(found);
  }
  co_return endpoints;
}

}  // namespace alloy::net::grpc
