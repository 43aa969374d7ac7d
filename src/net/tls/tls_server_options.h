// TLS settings for a port that the program listens on.
#pragma once

#include <string>
#include <vector>

#include "net/http/client/http_client_options.h"

namespace alloy::net {

// The client certificate policies, by Go's names.
enum class ClientAuth : unsigned char {
  no_client_cert,
  request_client_cert,
  require_any_client_cert,
  verify_client_cert_if_given,
  require_and_verify_client_cert,
  refuse_all,  // Demands a certificate but trusts no CA. Go has no such policy.
};

// Certificate and key are given as text or as files; files are read again when they change.
struct TlsServerOptions {
  std::string cert_pem;
  std::string cert_file;
  std::string key_pem;
  std::string key_file;
  std::string client_ca_pem;
  std::string client_ca_file;
  ClientAuth client_auth = ClientAuth::no_client_cert;
  std::vector<std::string> cipher_suites;      // Go's cipher names; empty for OpenSSL's defaults.
  std::vector<std::string> curve_preferences;  // CurveP256, CurveP384, CurveP521, X25519.
  TlsVersion min_version = TlsVersion::unspecified;  // The default is TLS 1.2.
  TlsVersion max_version = TlsVersion::unspecified;
};

}  // namespace alloy::net
