#include "net/grpc/resolve.h"

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

#include "net/http/client/authorization.h"
#include "net/http/client/proxy.h"
#include "net/socket/dns.h"
#include "net/url.h"

namespace alloy::net::grpc {
namespace {

std::string address_text(const Target& target) {
  return fmt::format(fmt::runtime(target.host.contains(':') ? "[{}]:{}" : "{}:{}"), target.host,
                     target.port);
}

Result<uint16_t> port_of(const Url& url) {
  TRY(const Target parsed, parse_target("proxy:" + port_or_default(url)));
  return parsed.port;
}

}  // namespace

Task<Result<std::vector<Endpoint>>> resolve_target(Target target, ClientOptions options,
                                                   std::function<AnyExecutor()> blocking) {
  if (!target.unix_socket.empty())
    co_return std::vector{Endpoint{.unix_socket = target.unix_socket}};
  Endpoint found{.port = target.port};
  std::string host = options.address.empty() ? target.host : options.address;
  std::string proxy;
  if (options.uses_proxy && options.address.empty()) {
    const Url url{.scheme = "https", .host = address_text(target)};
    proxy = choose_proxy({.from_environment = true}, url);
  }
  if (!proxy.empty()) {
    CO_TRY(const Url url, parse_url(proxy.contains("://") ? proxy : "http://" + proxy));
    CO_TRY(found.port, port_of(url));
    host = url.host_name();
    found.behind_proxy = address_text(target);
    if (url.has_user)
      found.proxy_authorization = basic_authorization(url.user, url.password.value_or(""));
  }
  std::vector<std::string> addresses = {host};
  boost::system::error_code is_name;
  boost::asio::ip::make_address(host, is_name);
  if (is_name) {
    auto looked_up = co_await lookup_host(blocking(), host);
    if (!looked_up) {
      co_return fail("dns: A record lookup error: " + looked_up.error().message(),
                     looked_up.error().kind());
    }
    addresses = *std::move(looked_up);
  }
  if (addresses.empty()) co_return fail("produced zero addresses");
  std::vector<Endpoint> endpoints;
  for (const std::string& address : addresses) {
    found.address = address;
    endpoints.push_back(found);
  }
  co_return endpoints;
}

}  // namespace alloy::net::grpc
