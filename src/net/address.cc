#include "net/address.h"

#include <algorithm>
#include <charconv>

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

namespace alloy::net {

HostPortText split_at_port(std::string_view address) {
  const size_t colon = address.rfind(':');
  const size_t bracket = address.rfind(']');
  HostPortText parts{.host = address};
  parts.has_port = colon != address.npos &&
                   (bracket == address.npos ? address.find(':') == colon : colon > bracket);
  if (parts.has_port) {
    parts.host = address.substr(0, colon);
    parts.port = address.substr(colon + 1);
  }
  if (parts.host.starts_with('[') && parts.host.ends_with(']'))
    parts.host = parts.host.substr(1, parts.host.size() - 2);
  return parts;
}

Result<HostPort> split_host_port(std::string_view address, uint16_t port_usual) {
  const HostPortText parts = split_at_port(address);
  HostPort result{.host = std::string(parts.host), .port = port_usual};
  if (!parts.has_port) return result;
  const char* const end = parts.port.data() + parts.port.size();
  const auto [stop, code] = std::from_chars(parts.port.data(), end, result.port);
  if (code != std::errc() || stop != end)
    return fail("unknown port in address " + std::string(address), ErrorKind::invalid);
  return result;
}

std::string join_host_port(std::string_view host, uint16_t port) {
  const bool needs_brackets = host.contains(':') && !host.starts_with('[');
  return needs_brackets ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

bool is_ip_address(const std::string& host) {
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  return !error;
}

bool is_loopback_ip(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(host, error);
  return !error && address.is_loopback();
}

bool is_international(std::string_view host) {
  return std::ranges::any_of(host, [](unsigned char c) { return c >= 0x80; });
}

}  // namespace alloy::net
