// What the certificate of a connection's peer says about its owner, without the rest of the chain.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace alloy::net {

struct PeerCertificate {
  std::string common_name;
  // The names are in this order: IP addresses, URIs, host names and mail addresses.
  std::vector<std::string> alternative_names;
  int64_t expiry = 0;  // The expiry time in Unix seconds.
};

// Reads from a connection's SSL* after the handshake. Returns nothing if the peer has shown none.
std::optional<PeerCertificate> read_peer_certificate(void* ssl);

}  // namespace alloy::net
