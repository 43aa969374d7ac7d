#include "cluster/addresses.h"

#include <algorithm>
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include <fmt/format.h>

#include "net/address.h"
#include "net/socket/dns.h"

namespace alloy::cluster {
namespace {

bool is_link_local(std::string_view ip) {
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(ip[i]); };
  if (ip.size() == 4) return byte(0) == 169 && byte(1) == 254;
  return byte(0) == 0xFE && (byte(1) & 0xC0) == 0x80;
}

// The loopback interface may also have addresses that others reach, as on hosts that speak BGP.
bool is_loopback(std::string_view ip) {
  if (ip.size() == 4) return ip[0] == 127;
  return ip.substr(0, 15) == std::string(15, '\0') && ip[15] == 1;
}

// Ranks an IP address for advertising to other nodes; a lower rank is better.
int rank(std::string_view ip) { return (is_link_local(ip) ? 2 : 0) + (ip.size() == 4 ? 0 : 1); }

// A text without a valid port is taken as a host name with the default port.
net::HostPort split_port(std::string_view text, uint16_t default_port) {
  return net::split_host_port(text, default_port)
      .value_or(net::HostPort{std::string(text), default_port});
}

void add_ip(std::string_view ip, uint16_t port, std::vector<Address>& out) {
  const auto address = parse_address(net::join_host_port(ip, port));
  if (address && std::find(out.begin(), out.end(), *address) == out.end()) out.push_back(*address);
}

// Resolves the hosts of a name's SRV records. The ports in the records are ignored.
Task<Result<std::vector<std::string>>> lookup_service(AnyExecutor blocking, std::string name) {
  CO_TRY(const auto records, co_await net::search_srv(blocking, name));
  std::vector<std::string> ips;
  for (const net::SrvRecord& record : records) {
    const auto found = co_await net::lookup_host(blocking, record.target);
    if (found) ips.insert(ips.end(), found->begin(), found->end());
  }
  if (ips.empty()) co_return fail("no address behind " + name, ErrorKind::not_found);
  co_return ips;
}

Task<Result<std::vector<std::string>>> resolve(AnyExecutor blocking, std::string host) {
  for (const std::string_view prefix : {"dnssrvnoa+", "dnssrv+"})
    if (host.starts_with(prefix))
      co_return co_await lookup_service(blocking, host.substr(prefix.size()));
  constexpr std::string_view dns_prefix = "dns+";
  if (host.starts_with(dns_prefix))
    co_return co_await net::lookup_host(blocking, host.substr(dns_prefix.size()));
  auto addresses = co_await net::lookup_host(blocking, host);
  if (addresses && !addresses->empty()) co_return addresses;
  auto service = co_await lookup_service(blocking, host);
  // If both lookups fail, the host lookup's error is the more useful one.
  if (!service && !addresses) co_return addresses;
  co_return service;
}

}  // namespace

Result<std::vector<InterfaceAddress>> interface_addresses() {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0)
    return std::unexpected(Error::from_errno("listing network interfaces"));
  std::vector<InterfaceAddress> out;
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    if (at->ifa_addr == nullptr) continue;
    std::string ip;
    if (at->ifa_addr->sa_family == AF_INET) {
      const auto* v4 = reinterpret_cast<const sockaddr_in*>(at->ifa_addr);
      ip.assign(reinterpret_cast<const char*>(&v4->sin_addr), 4);
    } else if (at->ifa_addr->sa_family == AF_INET6) {
      const auto* v6 = reinterpret_cast<const sockaddr_in6*>(at->ifa_addr);
      ip.assign(reinterpret_cast<const char*>(&v6->sin6_addr), 16);
    } else {
      continue;
    }
    out.push_back({at->ifa_name, std::move(ip)});
  }
  freeifaddrs(list);
  return out;
}

Result<std::string> choose_advertise_ip(std::span<const InterfaceAddress> all,
                                        std::span<const std::string> interfaces) {
  const bool any = interfaces.empty() || (interfaces.size() == 1 && interfaces[0] == "all");
  const InterfaceAddress* best = nullptr;
  const auto consider = [&](const InterfaceAddress& address) {
    if (!is_loopback(address.ip) && (best == nullptr || rank(address.ip) < rank(best->ip)))
      best = &address;
  };
  if (any) {
    for (const InterfaceAddress& address : all) consider(address);
  } else {
    for (const std::string& name : interfaces)
      for (const InterfaceAddress& address : all)
        if (address.interface == name) consider(address);
  }
  if (best == nullptr) return fail("no useable address found for interfaces", ErrorKind::not_found);
  return best->ip;
}

Task<Result<std::vector<Address>>> resolve_join_addresses(AnyExecutor blocking,
                                                          std::vector<std::string> entries,
                                                          uint16_t default_port, Logger logger) {
  std::vector<Address> out;
  std::string problems;
  for (const std::string& text : entries) {
    const net::HostPort entry = split_port(text, default_port);
    const auto ips = co_await resolve(blocking, entry.host);
    if (ips) {
      for (const std::string& ip : *ips) add_ip(ip, entry.port, out);
      continue;
    }
    logger.warn("failed to resolve provided join address", {{"addr", text}, {"err", ips.error()}});
    problems += (problems.empty() ? "" : "; ") + ips.error().message();
  }
  if (out.empty())
    co_return fail("static peer discovery: failed to find any valid join addresses: " + problems);
  co_return out;
}

}  // namespace alloy::cluster
