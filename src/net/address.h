// Hosts and ports as people write them: "host:port", "10.0.0.1:80" and "[::1]:80".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

// Both parts point into the text that was split.
struct HostPortText {
  std::string_view host;  // An IPv6 host has no brackets here.
  std::string_view port;
  bool has_port = false;  // True if there is a colon, even with an empty port.
};
// An IPv6 address without brackets has no port.
HostPortText split_at_port(std::string_view address);

struct HostPort {
  std::string host;  // An IPv6 host has no brackets here.
  uint16_t port = 0;
};
// Fails with the kind `invalid` if the port is invalid. `port_usual` is used if the text has none.
Result<HostPort> split_host_port(std::string_view address, uint16_t port_usual);

// Puts an IPv6 address into brackets, unless it has them.
std::string join_host_port(std::string_view host, uint16_t port);

// As in Go, a client takes ":9100" for a port of this machine.
inline constexpr std::string_view address_without_host = "127.0.0.1";

bool is_ip_address(const std::string& host);
// Only IP addresses count, not host names that begin like a loopback address.
bool is_loopback_ip(const std::string& host);
// Tells whether a name has letters beyond ASCII, which need another spelling in the DNS (RFC 5890).
bool is_international(std::string_view host);

}  // namespace alloy::net
