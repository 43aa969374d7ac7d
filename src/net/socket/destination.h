// One place that a connection can go to.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace alloy::net {

struct Destination {
  std::string address;  // An IP address; see net/socket/dns.h for names.
  uint16_t port = 0;
  // If set, the socket to connect to instead: a path, or a NUL and an abstract name.
  std::string unix_socket;
  std::string source_address;  // The IP address to come from; empty: the system chooses.
  bool operator==(const Destination&) const = default;
};

inline std::vector<Destination> destinations_at(const std::vector<std::string>& addresses,
                                                uint16_t port) {
  std::vector<Destination> destinations;
  destinations.reserve(addresses.size());
  for (const std::string& address : addresses)
    destinations.push_back({.address = address, .port = port});
  return destinations;
}

}  // namespace alloy::net
