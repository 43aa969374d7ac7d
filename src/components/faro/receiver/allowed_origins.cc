#include "components/faro/receiver/allowed_origins.h"

#include <algorithm>

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

#include "net/http/client/proxy.h"
#include "net/socket/lookup_until.h"
#include "net/url.h"

namespace alloy::faro::receiver {
namespace {

// `*` matches any text, and `?` one character.
bool fits(std::string_view pattern, std::string_view text) {
  size_t after_star = std::string_view::npos;
  size_t resume = 0;
  size_t p = 0;
  for (size_t t = 0; t < text.size();) {
    if (p < pattern.size() && pattern[p] == '*') {
      after_star = ++p;
      resume = t;
    } else if (p < pattern.size() && (pattern[p] == '?' || pattern[p] == text[t])) {
      ++p;
      ++t;
    } else if (after_star != std::string_view::npos) {
      p = after_star;
      t = ++resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

// "*", "https://*" and "http://*:8080/js/" are for any host.
bool is_for_any_host(std::string_view pattern) {
  if (const size_t scheme_end = pattern.find("://"); scheme_end != std::string_view::npos)
    pattern.remove_prefix(scheme_end + 3);
  return pattern.starts_with('*') &&
         pattern.substr(0, pattern.find_first_of(":/")).find_first_not_of('*') == pattern.npos;
}

}  // namespace

bool is_from_origin(std::string_view pattern, std::string_view script) {
  const auto url = net::parse_url(script);
  if (!url || !fits(fmt::format("{}*", pattern), script)) return false;
  // A URL may begin like the pattern and still name another host, so the host is compared too.
  const size_t scheme_end = pattern.find("://");
  const size_t host_begin = scheme_end == std::string_view::npos ? 0 : scheme_end + 3;
  const std::string_view wanted = pattern.substr(0, pattern.find('/', host_begin));
  const std::string origin = fmt::format("{}://{}", url->scheme, url->host);
  return fits(wanted, origin) || fits(fmt::format("{}:*", wanted), origin);
}

bool is_local_address(std::string_view ip) {
  namespace asio_ip = boost::asio::ip;
  boost::system::error_code error;
  asio_ip::address address = asio_ip::make_address(ip, error);
  if (error) return true;
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = asio_ip::make_address_v4(asio_ip::v4_mapped, address.to_v6());
  if (address.is_loopback() || address.is_unspecified()) return true;
  if (address.is_v6()) return address.to_v6().is_link_local();
  const auto bytes = address.to_v4().to_bytes();
  return bytes[0] == 0 || (bytes[0] == 169 && bytes[1] == 254);
}

Task<Result<>> check_download(std::span<const std::string> patterns, net::Request* request,
                              const net::HttpClient* client, AnyExecutor blocking, StopToken stop) {
  bool is_allowed = false;
  for (const std::string& pattern : patterns) {
    if (!is_from_origin(pattern, request->url)) continue;
    if (!is_for_any_host(pattern)) co_return Result<>();
    is_allowed = true;
  }
  if (!is_allowed) co_return fail("download_from_origins doesn't allow " + request->url);
  CO_TRY(const net::Url url, net::parse_url(request->url));
  const SteadyTime deadline = request->timeout > 0s && request->timeout < 1h
                                  ? real_clock().steady() + request->timeout
                                  : real_clock().steady() + 1h;
  const auto addresses = co_await net::lookup_host_until(
      std::move(blocking), url.host_name(), net::AddressFamily::any, deadline, std::move(stop));
  // Behind a proxy, only the proxy may be able to resolve the host name.
  if (!addresses && !net::choose_proxy(client->options().proxy, url).empty()) co_return Result<>();
  if (!addresses) co_return std::unexpected(addresses.error());
  if (addresses->empty() || std::ranges::any_of(*addresses, is_local_address))
    co_return fail("a local address has to be named in download_from_origins: " + request->url);
  const auto ipv4 =
      std::ranges::find_if(*addresses, [](auto& each) { return !each.contains(':'); });
  request->address = ipv4 != addresses->end() ? *ipv4 : addresses->front();
  co_return Result<>();
}

}  // namespace alloy::faro::receiver
