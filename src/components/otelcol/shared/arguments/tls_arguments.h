// TLS as otelcol components spell it, for servers and clients.
#pragma once

#include <string>
#include <vector>

#include "net/tls/tls_server_options.h"
#include "schema/fields.h"

namespace alloy::otelcol {

struct TpmArguments {
  bool enabled = false;
  std::string path;
  std::string owner_auth;
  std::string auth;

  static constexpr auto schema() {
    using T = TpmArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether the key is in a trusted platform module.")
            .refused("Keys in a trusted platform module are not supported."),
        optional<&T::path>("path", "Path of the module's device or socket."),
        optional<&T::owner_auth>("owner_auth", "Password of the module's owner.").hidden(),
        optional<&T::auth>("auth", "Password of the key.").hidden());
  }
  bool operator==(const TpmArguments&) const = default;
};

// Settings for both clients and servers.
struct TlsSettings {
  std::string ca_pem;
  std::string ca_file;
  std::string cert_pem;
  std::string cert_file;
  Secret key_pem;
  std::string key_file;
  std::string min_version;
  std::string max_version;
  Duration reload_interval = 0s;
  std::vector<std::string> cipher_suites;
  bool include_insecure_cipher_suites = false;
  bool include_system_ca_certs_pool = false;
  std::vector<std::string> curve_preferences;
  std::optional<TpmArguments> tpm;

  static constexpr auto schema() {
    using T = TlsSettings;
    return fields(
        optional<&T::ca_pem>(
            "ca_pem", "Certificate authorities (PEM) for the certificate of the other side."),
        optional<&T::ca_file>("ca_file", "Path of a file with certificate authorities."),
        optional<&T::cert_pem>("cert_pem", "Certificate (PEM) to present."),
        optional<&T::cert_file>("cert_file", "Path of the certificate file."),
        optional<&T::key_pem>("key_pem", "Private key (PEM) of the certificate."),
        optional<&T::key_file>("key_file", "Path of the private key file."),
        optional<&T::min_version>("min_version", "Minimum TLS version: 1.0, 1.1, 1.2 or 1.3."),
        optional<&T::max_version>("max_version", "Maximum TLS version."),
        optional<&T::reload_interval>("reload_interval", "How often to read the files again.")
            .ignored("Files are read again whenever they change."),
        optional<&T::cipher_suites>("cipher_suites", "Cipher suites for TLS 1.2 and older."),
        optional<&T::include_insecure_cipher_suites>("include_insecure_cipher_suites",
                                                     "Whether to allow weak cipher suites."),
        optional<&T::include_system_ca_certs_pool>(
            "include_system_ca_certs_pool",
            "Whether to accept the system's certificate authorities as well."),
        optional<&T::curve_preferences>(
            "curve_preferences",
            "Elliptic curves, in order of preference: X25519, P256, P384 or P521."),
        block<&T::tpm>("tpm", "Trusted platform module that contains the key."));
  }
  Result<> validate() const;
  bool operator==(const TlsSettings&) const = default;
};

struct TlsServerArguments {
  TlsSettings settings;
  std::optional<std::string> client_ca_file;

  static constexpr auto schema() {
    using T = TlsServerArguments;
    return fields(
        inlined<&T::settings>(),
        optional<&T::client_ca_file>(
            "client_ca_file",
            "Path of a file with certificate authorities. Clients must "
            "present a certificate that one of them has signed. An empty path refuses all clients.")
            .guard());
  }
  Result<> validate() const { return settings.validate(); }
  bool operator==(const TlsServerArguments&) const = default;

  // Fails for versions that do not exist.
  Result<net::TlsServerOptions> options() const;
};

struct TlsClientArguments {
  TlsSettings settings;
  bool insecure = false;
  bool insecure_skip_verify = false;
  std::string server_name;

  static constexpr auto schema() {
    using T = TlsClientArguments;
    return fields(
        inlined<&T::settings>(),
        optional<&T::insecure>(
            "insecure",
            "Whether to connect without TLS. With `ca_file` or `ca_pem`, TLS is used anyway."),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to accept any certificate of the server."),
        optional<&T::server_name>("server_name", "Name in the server's certificate."));
  }
  Result<> validate() const { return settings.validate(); }
  bool operator==(const TlsClientArguments&) const = default;

  // All clients use this test. As in Grafana Alloy, a configured CA overrides `insecure`; without
  // TLS, the other settings are irrelevant.
  bool uses_tls() const {
    return !insecure || !settings.ca_pem.empty() || !settings.ca_file.empty();
  }
  // Fails for versions that do not exist.
  Result<net::TlsClientOptions> options() const;
};

}  // namespace alloy::otelcol
