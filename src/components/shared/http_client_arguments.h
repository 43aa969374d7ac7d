// The arguments of a component's HTTP client: credentials, TLS, proxies, redirects and headers.
// Inline them into a component's arguments or block, whose validate() must call theirs.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/url_argument.h"
#include "net/http/client/http_client_options.h"
#include "schema/boxed.h"
#include "schema/fields.h"

namespace alloy {

using HeaderArguments = std::map<std::string, std::vector<Secret>>;

}  // namespace alloy

namespace alloy::net {

constexpr auto enum_names(TlsVersion) {
  return std::array{EnumName{TlsVersion::tls10, "TLS10"}, EnumName{TlsVersion::tls11, "TLS11"},
                    EnumName{TlsVersion::tls12, "TLS12"}, EnumName{TlsVersion::tls13, "TLS13"}};
}
std::string enum_error(TlsVersion, std::string_view text);

}  // namespace alloy::net

namespace alloy {

// This duplicates net::TlsVersion, because Grafana Alloy reports an invalid version with different
// messages for clients and servers.
enum class TlsClientVersion : unsigned char { unspecified, tls10, tls11, tls12, tls13 };
constexpr auto enum_names(TlsClientVersion) {
  using enum TlsClientVersion;
  return std::array{EnumName{tls10, "TLS10"}, EnumName{tls11, "TLS11"}, EnumName{tls12, "TLS12"},
                    EnumName{tls13, "TLS13"}};
}
std::string enum_error(TlsClientVersion, std::string_view text);

struct TlsClientArguments {
  std::string ca_pem;
  std::string ca_file;
  std::string cert_pem;
  std::string cert_file;
  Secret key_pem;
  std::string key_file;
  std::string server_name;
  bool insecure_skip_verify = false;
  TlsClientVersion min_version = TlsClientVersion::unspecified;

  static constexpr auto schema() {
    using T = TlsClientArguments;
    return fields(optional<&T::ca_pem>(
                      "ca_pem", "Certificate authorities (PEM) for the server's certificate."),
                  optional<&T::ca_file>("ca_file", "Path of a file with certificate authorities."),
                  optional<&T::cert_pem>("cert_pem", "Client certificate (PEM)."),
                  optional<&T::cert_file>("cert_file", "Path of the client certificate."),
                  optional<&T::key_pem>("key_pem", "Private key (PEM) of the client certificate."),
                  optional<&T::key_file>("key_file", "Path of the private key."),
                  optional<&T::server_name>("server_name", "Name in the server's certificate."),
                  optional<&T::insecure_skip_verify>(
                      "insecure_skip_verify", "Whether to accept any certificate of the server."),
                  optional<&T::min_version>("min_version", "Minimum TLS version."));
  }
  Result<> validate() const;
  bool operator==(const TlsClientArguments&) const = default;

  net::TlsClientOptions options() const;
};

struct ProxyArguments {
  std::optional<UrlArgument> proxy_url;
  std::string no_proxy;
  bool proxy_from_environment = false;
  HeaderArguments proxy_connect_header;

  static constexpr auto schema() {
    using T = ProxyArguments;
    return fields(
        optional<&T::proxy_url>("proxy_url", "URL of an HTTP proxy.").hidden(Secrecy::url),
        optional<&T::no_proxy>("no_proxy",
                               "Hosts and networks that are contacted without the proxy."),
        optional<&T::proxy_from_environment>("proxy_from_environment",
                                             "Whether to use the proxy in the environment."),
        optional<&T::proxy_connect_header>("proxy_connect_header",
                                           "Headers to send to the proxy with CONNECT."));
  }
  Result<> validate() const;
  bool operator==(const ProxyArguments&) const = default;

  net::ProxyOptions options() const;
};

struct BasicAuthArguments {
  std::string username;
  Secret password;
  std::string password_file;

  static constexpr auto schema() {
    using T = BasicAuthArguments;
    return fields(
        optional<&T::username>("username", "User name."),
        optional<&T::password>("password", "Password."),
        optional<&T::password_file>("password_file", "Path of a file with the password."));
  }
  Result<> validate() const;
  bool operator==(const BasicAuthArguments&) const = default;
};

struct AuthorizationArguments {
  std::string type;
  Secret credentials;
  std::string credentials_file;

  static constexpr auto schema() {
    using T = AuthorizationArguments;
    return fields(
        optional<&T::type>("type", "Type of the credentials; Bearer by default."),
        optional<&T::credentials>("credentials", "The credentials."),
        optional<&T::credentials_file>("credentials_file", "Path of a file with the credentials."));
  }
  Result<> validate();  // Also sets an empty type to "Bearer".
  bool operator==(const AuthorizationArguments&) const = default;
};

struct OAuth2Arguments {
  std::string client_id;
  Secret client_secret;
  std::string client_secret_file;
  std::vector<std::string> scopes;
  std::string token_url;
  std::map<std::string, std::string> endpoint_params;
  ProxyArguments proxy;
  Boxed<TlsClientArguments> tls;

  static constexpr auto schema() {
    using T = OAuth2Arguments;
    return fields(
        optional<&T::client_id>("client_id", "Id of the client."),
        optional<&T::client_secret>("client_secret", "Secret of the client."),
        optional<&T::client_secret_file>("client_secret_file",
                                         "Path of a file with the client secret."),
        optional<&T::scopes>("scopes", "Scopes to request."),
        optional<&T::token_url>("token_url", "URL of the token endpoint."),
        optional<&T::endpoint_params>("endpoint_params", "Additional parameters of the request."),
        inlined<&T::proxy>(), block<&T::tls>("tls_config", "TLS settings for the token endpoint."));
  }
  Result<> validate() const;
  bool operator==(const OAuth2Arguments&) const = default;
};

struct HttpClientArguments {
  Boxed<BasicAuthArguments> basic_auth;
  Boxed<AuthorizationArguments> authorization;
  Boxed<OAuth2Arguments> oauth2;
  Secret bearer_token;
  std::string bearer_token_file;
  ProxyArguments proxy;
  Boxed<TlsClientArguments> tls;
  bool follow_redirects = true;
  bool enable_http2 = true;
  HeaderArguments http_headers;

  static constexpr auto schema() {
    using T = HttpClientArguments;
    return fields(
        block<&T::basic_auth>("basic_auth", "Authenticates with a user name and password."),
        block<&T::authorization>("authorization", "Authenticates with the header Authorization."),
        block<&T::oauth2>("oauth2", "Authenticates with OAuth 2.0 client credentials."),
        optional<&T::bearer_token>("bearer_token", "Bearer token."),
        optional<&T::bearer_token_file>("bearer_token_file",
                                        "Path of a file with the bearer token."),
        inlined<&T::proxy>(),
        block<&T::tls>("tls_config", "TLS settings for requests to the server."),
        optional<&T::follow_redirects>("follow_redirects", "Whether to follow redirects."),
        optional<&T::enable_http2>("enable_http2", "Whether to allow HTTP/2 over TLS."),
        optional<&T::http_headers>("http_headers", "Headers to send with every request."));
  }
  // Turns a bearer token into an authorization block, as the API then shows it.
  Result<> validate();
  // Replaces validate() in components for which Grafana Alloy doesn't check these settings. Of
  // several authentication methods, it keeps the one that Grafana Alloy would use. Returns the
  // error of validate(), which callers should log as a warning.
  Result<> settle();
  bool operator==(const HttpClientArguments&) const = default;

  // Returns the options for HttpClient::create(). `user_agent` is described in services/identity.h.
  net::HttpClientOptions options(std::string user_agent) const;
};

}  // namespace alloy
