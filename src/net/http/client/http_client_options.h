// Everything a user can say about how an HTTP client behaves.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "net/http/http_message.h"

namespace alloy::net {

enum class TlsVersion : unsigned char { unspecified, tls10, tls11, tls12, tls13 };

// CA, certificate and key are each text or a file; files are read again when they change.
struct TlsClientOptions {
  std::string ca_pem;
  std::string ca_file;
  std::string cert_pem;
  std::string cert_file;
  std::string key_pem;
  std::string key_file;
  std::string server_name;  // Replaces the URL's host in SNI and verification.
  bool insecure_skip_verify = false;
  TlsVersion min_version = TlsVersion::unspecified;  // If unspecified, TLS 1.2 is the minimum.
  TlsVersion max_version = TlsVersion::unspecified;  // Unspecified: the newest TLS version.
  // Trusts the system's CA certificates even if others are given, not only if there are none.
  bool includes_system_ca_certificates = false;
  std::vector<std::string> cipher_suites;      // Named as in Go; empty means the default.
  std::vector<std::string> curve_preferences;  // CurveP256, CurveP384, CurveP521, X25519.
};

// This decides how long a client trusts the connections that it keeps.
struct KeepAliveOptions {
  // An HTTP/2 connection with requests in progress is pinged after this much silence, and is given
  // up if it stays silent for the timeout.
  Duration ping_after = 30s;
  Duration ping_timeout = 15s;
  // Servers and firewalls forget idle connections after some minutes.
  Duration idle_timeout = 5min;
};

struct ProxyOptions {
  std::string url;                // Empty: no proxy.
  std::string no_proxy;           // Hosts, domains, addresses and networks that bypass the proxy.
  bool from_environment = false;  // Use HTTP_PROXY, HTTPS_PROXY and NO_PROXY instead.
  Headers connect_headers;        // Only sent in CONNECT requests to the proxy.
};

// Credentials in files are read for each request.
struct BasicAuth {
  std::string username;
  std::string username_file;
  std::string password;
  std::string password_file;
};

struct Authorization {
  std::string type = "Bearer";
  std::string credentials;
  std::string credentials_file;
};

// The client credentials grant (RFC 6749, section 4.4).
struct OAuth2 {
  std::string client_id;
  std::string client_secret;
  std::string client_secret_file;
  std::vector<std::string> scopes;
  std::string token_url;
  std::map<std::string, std::string> endpoint_params;
  TlsClientOptions tls;
  ProxyOptions proxy;
};

struct HttpClientOptions {
  // At most one of `basic_auth`, `authorization` and `oauth2` may be set.
  std::optional<BasicAuth> basic_auth;
  std::optional<Authorization> authorization;
  std::optional<OAuth2> oauth2;

  TlsClientOptions tls;
  // Whether create() fails if the certificates or keys in `tls` are unusable, instead of the
  // requests.
  bool checks_tls_at_once = false;
  ProxyOptions proxy;
  bool follow_redirects = true;
  bool enable_http2 = true;            // HTTP/2 is used only if TLS negotiates it.
  bool http2_prior_knowledge = false;  // Use HTTP/2 on plain connections, unnegotiated.
  KeepAliveOptions keep_alive;
  // Connect to this socket of the machine, whatever host the URL names.
  std::string unix_socket;
  Headers headers;         // Sent with every request, before those of the request itself.
  std::string user_agent;  // Used unless the request has its own User-Agent.

  // Hosts ("alloy.internal:12345") that are answered in-process by calling a handler.
  std::map<std::string, Handler> in_memory;
};

}  // namespace alloy::net
