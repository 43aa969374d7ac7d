#include "components/otelcol/shared/arguments/tls_arguments.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "net/tls/tls_names.h"

namespace alloy::otelcol {
namespace {

using net::TlsVersion;

// OpenSSL 3.0 doesn't support this curve.
constexpr std::string_view newest_curve = "X25519MLKEM768";

Result<TlsVersion> parse_version(std::string_view text, std::string_view which) {
  constexpr std::array<std::pair<std::string_view, TlsVersion>, 5> versions = {
      {{"", TlsVersion::unspecified},
       {"1.0", TlsVersion::tls10},
       {"1.1", TlsVersion::tls11},
       {"1.2", TlsVersion::tls12},
       {"1.3", TlsVersion::tls13}}};
  for (const auto& [name, version] : versions)
    if (name == text) return version;
  return fail(
      fmt::format("invalid TLS {}_version: unsupported TLS version: {}", which, quote(text)),
      ErrorKind::invalid);
}

// Maps the Collector's names of curves to Go's names.
Result<std::vector<std::string>> curves_of(const TlsSettings& settings) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> known = {
      {{"P256", "CurveP256"}, {"P384", "CurveP384"}, {"P521", "CurveP521"}, {"X25519", "X25519"}}};
  std::vector<std::string> curves;
  for (const std::string& name : settings.curve_preferences) {
    const auto* found = std::ranges::find(known, name, &decltype(known)::value_type::first);
    if (found != known.end()) {
      curves.emplace_back(found->second);
    } else if (name != newest_curve) {
      return fail(fmt::format("invalid curve type: {}. Expected values are X25519MLKEM768, X25519, "
                              "P256, P384 and P521",
                              quote(name)),
                  ErrorKind::invalid);
    }
  }
  if (curves.empty() && !settings.curve_preferences.empty())
    return fail(fmt::format("the curve {} needs another beside it", newest_curve),
                ErrorKind::invalid);
  return curves;
}

// As in Grafana Alloy, these errors end the component but don't refuse the configuration.
Result<> check_sources(const TlsSettings& settings) {
  const auto have_both = [](const std::string& text, const std::string& file) {
    return !text.empty() && !file.empty();
  };
  if (have_both(settings.cert_pem, settings.cert_file)) {
    return fail("provide either a certificate file or the PEM-encoded string, but not both");
  }
  if (have_both(settings.key_pem.value, settings.key_file)) {
    return fail("provide either a key file or the PEM-encoded string, but not both");
  }
  if (have_both(settings.ca_pem, settings.ca_file)) {
    return fail("provide either a CA file or the PEM-encoded string, but not both");
  }
  const bool has_certificate = !settings.cert_pem.empty() || !settings.cert_file.empty();
  const bool has_key = !settings.key_pem.value.empty() || !settings.key_file.empty();
  if (has_certificate == has_key) return {};
  return fail("for auth via TLS, provide both certificate and key, or neither");
}

Result<> check_ciphers(const TlsSettings& settings) {
  for (const std::string& name : settings.cipher_suites) {
    const bool is_known = net::cipher_list({name}).has_value();
    if (!is_known || (net::is_weak_cipher(name) && !settings.include_insecure_cipher_suites))
      return fail("invalid TLS cipher suite: " + quote(name), ErrorKind::invalid);
  }
  return {};
}

}  // namespace

Result<> TlsSettings::validate() const {
  if (tpm && tpm->enabled) {
    return fail("keys in a trusted platform module are not supported", ErrorKind::invalid);
  }
  return {};
}

Result<net::TlsServerOptions> TlsServerArguments::options() const {
  TRY(check_sources(settings));
  TRY(const auto min, parse_version(settings.min_version, "min"));
  TRY(const auto max, parse_version(settings.max_version, "max"));
  TRY(check_ciphers(settings));
  TRY(auto curves, curves_of(settings));
  using enum net::ClientAuth;
  const net::ClientAuth client_auth = !client_ca_file           ? no_client_cert
                                      : client_ca_file->empty() ? refuse_all
                                                                : require_and_verify_client_cert;
  return net::TlsServerOptions{.cert_pem = settings.cert_pem,
                               .cert_file = settings.cert_file,
                               .key_pem = settings.key_pem.value,
                               .key_file = settings.key_file,
                               .client_ca_file = client_ca_file.value_or(""),
                               .client_auth = client_auth,
                               .cipher_suites = settings.cipher_suites,
                               .curve_preferences = std::move(curves),
                               .min_version = min,
                               .max_version = max};
}

Result<net::TlsClientOptions> TlsClientArguments::options() const {
  TRY(check_sources(settings));
  TRY(const auto min, parse_version(settings.min_version, "min"));
  TRY(const auto max, parse_version(settings.max_version, "max"));
  TRY(check_ciphers(settings));
  TRY(auto curves, curves_of(settings));
  return net::TlsClientOptions{
      .ca_pem = settings.ca_pem,
      .ca_file = settings.ca_file,
      .cert_pem = settings.cert_pem,
      .cert_file = settings.cert_file,
      .key_pem = settings.key_pem.value,
      .key_file = settings.key_file,
      .server_name = server_name,
      .insecure_skip_verify = insecure_skip_verify,
      .min_version = min,
      .max_version = max,
      .includes_system_ca_certificates = settings.include_system_ca_certs_pool,
      .cipher_suites = settings.cipher_suites,
      .curve_preferences = std::move(curves)};
}

}  // namespace alloy::otelcol
