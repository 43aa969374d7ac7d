#include "net/http/client/proxy.h"

#include <cstdlib>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>

#include "base/ascii.h"
#include "base/text.h"
#include "net/address.h"
#include "net/http/client/authorization.h"

namespace alloy::net {
namespace ip = boost::asio::ip;

namespace {

bool network_contains(const std::string& network, const ip::address& address) {
  boost::system::error_code error;
  if (address.is_v4()) {
    const auto v4 = ip::make_network_v4(network, error);
    return !error && ip::make_network_v4(address.to_v4(), v4.prefix_length()).network() ==
                         v4.canonical().network();
  }
  const auto v6 = ip::make_network_v6(network, error);
  return !error && ip::make_network_v6(address.to_v6(), v6.prefix_length()).network() ==
                       v6.canonical().network();
}

bool is_domain_match(std::string_view rule, std::string_view host) {
  if (rule.starts_with("*.")) rule.remove_prefix(1);
  if (rule.starts_with('.')) return host.ends_with(rule);
  return host == rule || (host.size() > rule.size() && host.ends_with(rule) &&
                          host[host.size() - rule.size() - 1] == '.');
}

std::string environment(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (const char* value = std::getenv(name); value && *value) return value;
  }
  return "";
}

// curl resolves the host itself for socks5://; Go lets the proxy do it.
std::string with_remote_lookup(std::string url) {
  if (url.starts_with("socks5://")) url.insert(6, "h");
  return url;
}

// People rarely escape a password in a variable, so what is no valid escape stays as it is.
std::string unescape_credential(std::string_view text) {
  std::string spelled;
  for (const char c : text) spelled += c == '+' ? "%2B" : std::string(1, c);
  return unescape_query(spelled).value_or(std::string(text));
}

}  // namespace

bool bypasses_proxy(std::string_view no_proxy, std::string_view host_name, std::string_view port) {
  const std::string host = ascii::lower(trim(host_name));
  if (host == "localhost") return true;
  boost::system::error_code no_address;
  const ip::address address = ip::make_address(host, no_address);
  if (!no_address && address.is_loopback()) return true;
  for (const std::string_view item : split(no_proxy, ',')) {
    const std::string rule = ascii::lower(trim(item));
    if (rule.empty()) continue;
    if (rule == "*") return true;
    if (rule.contains('/')) {
      if (!no_address && network_contains(rule, address)) return true;
      continue;
    }
    const auto [name, rule_port, has_port] = split_at_port(rule);
    if (!rule_port.empty() && rule_port != port) continue;
    boost::system::error_code not_an_address;
    const ip::address rule_address = ip::make_address(name, not_an_address);
    if (!not_an_address) {
      if (!no_address && rule_address == address) return true;
    } else if (is_domain_match(name, host)) {
      return true;
    }
  }
  return false;
}

Result<Url> parse_proxy(std::string_view text) {
  const size_t scheme_end = text.find("://");
  const std::string_view scheme = scheme_end == text.npos ? "http" : text.substr(0, scheme_end);
  if (scheme_end != text.npos) text.remove_prefix(scheme_end + 3);
  const size_t at = text.rfind('@');
  const std::string_view place = at == text.npos ? text : text.substr(at + 1);
  const auto parsed = parse_url(std::string(scheme) + "://" + std::string(place));
  if (!parsed || parsed->host.empty())
    return fail("invalid proxy address " + quote_abridged(place), ErrorKind::invalid);
  Url proxy{.scheme = parsed->scheme, .has_user = at != text.npos, .host = parsed->host};
  if (parsed->port().empty()) {
    const uint16_t port = proxy.scheme == "http" ? 80 : proxy.scheme == "https" ? 443 : 1080;
    proxy.host = join_host_port(parsed->host_name(), port);
  }
  if (!proxy.has_user) return proxy;
  const std::string_view credentials = text.substr(0, at);
  const size_t colon = credentials.find(':');
  proxy.user = unescape_credential(credentials.substr(0, colon));
  if (colon != credentials.npos)
    proxy.password = unescape_credential(credentials.substr(colon + 1));
  return proxy;
}

std::string proxy_authorization(const Url& proxy) {
  return basic_authorization(proxy.user, proxy.password.value_or(""));
}

std::string port_or_default(const Url& url) {
  const std::string port = url.port();
  if (!port.empty()) return port;
  return url.scheme == "https" ? "443" : "80";
}

std::string choose_proxy(const ProxyOptions& options, const Url& url) {
  if (options.from_environment) {
    std::string proxy = url.scheme == "https" ? environment({"HTTPS_PROXY", "https_proxy"})
                                              : environment({"HTTP_PROXY", "http_proxy"});
    // A CGI program must not believe HTTP_PROXY: it may be a request's "Proxy" header.
    if (url.scheme == "http" && !environment({"REQUEST_METHOD"}).empty()) proxy.clear();
    const std::string no_proxy = environment({"NO_PROXY", "no_proxy"});
    if (proxy.empty() || bypasses_proxy(no_proxy, url.host_name(), port_or_default(url))) return "";
    return with_remote_lookup(std::move(proxy));
  }
  if (options.url.empty()) return "";
  if (!options.no_proxy.empty() &&
      bypasses_proxy(options.no_proxy, url.host_name(), port_or_default(url))) {
    return "";
  }
  return with_remote_lookup(options.url);
}

}  // namespace alloy::net
