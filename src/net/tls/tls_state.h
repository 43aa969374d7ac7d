// The parameters of an open TLS connection, and the identity of the peer.
#pragma once

#include <cstdint>
#include <string>

namespace alloy::net {

struct TlsState {
  std::string version;          // A name such as "TLS 1.3".
  int64_t earliest_expiry = 0;  // The first expiry of a peer's certificate, in Unix seconds.
  // The time when the verified chain expires; Go's zero time if nothing was verified.
  int64_t chain_expiry = -62'135'596'800;
  // These fields describe the peer's own certificate, with names as Go writes them.
  std::string fingerprint_sha256;
  std::string subject;
  std::string issuer;
  std::string dns_names;  // The DNS names, joined by commas.
};

// Reads the state from a connection's SSL* after the handshake. `is_verified` says whether
// certificates were verified.
TlsState read_tls_state(void* ssl, bool is_verified);

}  // namespace alloy::net
