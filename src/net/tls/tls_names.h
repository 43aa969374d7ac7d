// Maps Go's names of cipher suites and curves to OpenSSL's.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "net/tls/ca_certificates.h"

namespace alloy::net {

// A list for OpenSSL; empty means its default. The suites of TLS 1.3 are accepted but can't be
// selected, as in Go.
Result<std::string> cipher_list(const std::vector<std::string>& names);
// CurveP256, CurveP384, CurveP521 and X25519.
Result<std::string> curve_list(const std::vector<std::string>& names);

// Suites that Go has for old peers only: without forward secrecy, or with CBC and SHA-256.
bool is_weak_cipher(std::string_view name);

}  // namespace alloy::net
