// Helpers for OpenSSL's data types, for the files that use the library.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/client/http_client_options.h"

namespace alloy::net {

template <auto free_it>
struct FreeWith {
  void operator()(auto* object) const { free_it(object); }
};
// Owns an object of OpenSSL's: Owned<X509, X509_free>.
template <class T, auto free_it>
using Owned = std::unique_ptr<T, FreeWith<free_it>>;

// Sets what clients and servers have in common in an SSL_CTX*.
struct ProtocolOptions {
  TlsVersion min_version = TlsVersion::unspecified;
  TlsVersion max_version = TlsVersion::unspecified;
  std::vector<std::string> cipher_suites;
  std::vector<std::string> curve_preferences;
};
Result<> set_protocol(void* context, const ProtocolOptions& options);

// Makes an SSL_CTX* present a certificate, with the rest of its chain. Both texts are PEM.
struct OwnCertificate {
  std::string_view chain;
  std::string_view key;
};
Result<> present_certificate(void* context, OwnCertificate own);

// Returns and clears the last error on this thread.
std::string last_openssl_error();

// Translates OpenSSL's error text for a connection into Go's wording.
std::string tls_error_text(std::string_view detail);

}  // namespace alloy::net
