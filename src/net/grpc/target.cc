#include "net/grpc/target.h"

#include <charconv>

#include <fmt/format.h>

#include "net/address.h"

namespace alloy::net::grpc {
namespace {

constexpr uint16_t port_default = 443;

Result<uint16_t> parse_port(std::string_view text) {
  unsigned port = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (code != std::errc() || end != text.data() + text.size() || port > 65535)
    return fail(fmt::format("invalid port \"{}\"", text), ErrorKind::invalid);
  return static_cast<uint16_t>(port);
}

Result<Target> parse_endpoint(std::string_view text) {
  if (text.empty()) return fail("dns resolver: missing address", ErrorKind::invalid);
  Target target{.port = port_default, .authority = std::string(text)};
  const auto [host, port, has_port] = split_at_port(text);
  if (has_port) {
    if (port.empty())
      return fail("dns resolver: missing port after port-separator colon", ErrorKind::invalid);
    TRY(target.port, parse_port(port));
  }
  target.host = host.empty() ? "localhost" : host;
  if (host.empty()) target.authority = "localhost" + target.authority;
  return target;
}

// Returns the part after the scheme and the authority.
std::string_view path_of(std::string_view rest) {
  if (!rest.starts_with("//")) return rest;
  rest.remove_prefix(2);
  const size_t slash = rest.find('/');
  return slash == rest.npos ? std::string_view() : rest.substr(slash);
}

}  // namespace

Result<Target> parse_target(std::string_view text) {
  const size_t colon = text.find(':');
  const std::string_view scheme = text.substr(0, colon);
  const std::string_view rest = colon == text.npos ? std::string_view() : text.substr(colon + 1);
  if (scheme == "unix") {
    const std::string_view path = path_of(rest);
    if (path.empty()) return fail("invalid (missing) unix socket path", ErrorKind::invalid);
    return Target{.unix_socket = std::string(path), .authority = "localhost"};
  }
  if (scheme == "unix-abstract") {
    std::string_view name = path_of(rest);
    if (rest.starts_with("//") && name.starts_with('/')) name.remove_prefix(1);
    return Target{.unix_socket = std::string(1, '\0') + std::string(name),
                  .authority = "localhost"};
  }
  // "dns:4317" is a port of a host with that name.
  const bool is_port = rest.find_first_not_of("0123456789") == rest.npos;
  if ((scheme == "dns" || scheme == "passthrough") && !is_port) {
    std::string_view path = path_of(rest);
    if (path.starts_with('/')) path.remove_prefix(1);
    return parse_endpoint(path);
  }
  return parse_endpoint(text);
}

}  // namespace alloy::net::grpc
