#include "net/http/client/transport/reach_server.h"

#include <fmt/format.h>

#include "net/address.h"
#include "net/http/client/proxy.h"
#include "net/socket/lookup_until.h"
#include "net/socket/open_stream.h"

namespace alloy::net {
namespace {

Task<Result<std::vector<Destination>>> find_destinations(const Exchange* exchange, const Url* url,
                                                         SteadyTime deadline, StopToken stop) {
  if (!exchange->unix_socket.empty())
    co_return std::vector{Destination{.unix_socket = exchange->unix_socket}};
  const Url& next = exchange->proxy ? *exchange->proxy : *url;
  const auto place = split_host_port(":" + port_or_default(next), 0);
  if (!place) co_return fail(fmt::format("dial tcp: address {}: invalid port", next.port()));
  auto addresses = co_await lookup_host_until(
      exchange->address.empty() ? next.host_name() : exchange->address, deadline, std::move(stop));
  if (!addresses) co_return std::unexpected(std::move(addresses).error().with_context("dial tcp"));
  co_return destinations_at(*addresses, place->port);
}

OpenOptions open_options(const Exchange& exchange, const Url& url, std::string protocols) {
  OpenOptions options{
      .tls = exchange.tls, .host = url.host_name(), .protocols = std::move(protocols)};
  if (!exchange.proxy) return options;
  options.behind_proxy = url.port().empty() ? join_host_port(url.host_name(), 443) : url.host;
  options.proxy_headers = exchange.connect_headers;
  if (!options.proxy_headers.contains("User-Agent"))
    options.proxy_headers.add("User-Agent", std::string(exchange.headers.get("User-Agent")));
  if (exchange.proxy->has_user)
    options.proxy_headers.set("Proxy-Authorization", proxy_authorization(*exchange.proxy));
  return options;
}

}  // namespace

Task<Result<std::shared_ptr<SocketStream>>> reach_server(const Exchange* exchange, const Url* url,
                                                         std::string protocols, SteadyTime deadline,
                                                         StopToken stop) {
  auto destinations = co_await find_destinations(exchange, url, deadline, stop);
  OpenOptions options = open_options(*exchange, *url, std::move(protocols));
  Opened opened = destinations ? co_await open_stream(*std::move(destinations), std::move(options),
                                                      deadline, stop)
                               : Opened{.stream = std::unexpected(destinations.error())};
  if (opened.stream || !exchange->proxy || opened.stage != Opened::Stage::connecting)
    co_return std::move(opened.stream);
  co_return std::unexpected(std::move(opened.stream).error().with_context("proxyconnect tcp"));
}

}  // namespace alloy::net
