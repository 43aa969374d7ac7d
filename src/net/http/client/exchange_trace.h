// Records how an exchange went: the end of each phase, and the parameters of TLS. Components that
// measure servers use it.
#pragma once

#include <optional>

#include "base/duration.h"
#include "net/http/http_message.h"
#include "net/tls/peer_certificate.h"
#include "net/tls/tls_state.h"

namespace alloy::net {

// A traced exchange uses a connection of its own. Times count from its start, and zero means that
// the phase wasn't reached.
struct ExchangeTrace {
  Duration name_resolved{};
  Duration connected{};
  Duration tls_done{};
  Duration sending{};   // When the request could be sent.
  Duration answered{};  // When the response's first byte arrived.
  Duration ended{};
  int http_version = 0;  // 10, 11 or 20 for HTTP/1.0, 1.1 or 2.
  std::optional<TlsState> tls;
  std::optional<PeerCertificate> certificate;
  Headers trailers;  // Headers after the body.
  // libcurl's handle for questions about the connection; set while the exchange runs.
  void* easy = nullptr;
  bool is_verified = false;  // Tells whether certificates are verified.
};

}  // namespace alloy::net
