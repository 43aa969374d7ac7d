#include "components/otelcol/shared/arguments/tls_arguments.h"

#include <doctest/doctest.h>

namespace alloy::otelcol {
namespace {

std::string refusal_of(const TlsSettings& settings) {
  const auto options = TlsClientArguments{.settings = settings}.options();
  return options ? "" : options.error().message();
}

}  // namespace

TEST_CASE("otelcol components have names of their own for curves") {
  TlsSettings settings;
  settings.curve_preferences = {"X25519MLKEM768", "X25519", "P384"};
  const std::vector<std::string> curves = {"X25519", "CurveP384"};
  CHECK(TlsServerArguments{.settings = settings}.options()->curve_preferences == curves);
  settings.curve_preferences = {"CurveP384"};
  CHECK(refusal_of(settings).starts_with("invalid curve type: \"CurveP384\""));
  settings.curve_preferences = {"X25519MLKEM768"};
  CHECK(refusal_of(settings) == "the curve X25519MLKEM768 needs another beside it");
}

TEST_CASE("otelcol clients apply what they are told about authorities, ciphers and curves") {
  TlsSettings settings;
  settings.include_system_ca_certs_pool = true;
  settings.cipher_suites = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  settings.curve_preferences = {"P384"};
  const auto options = TlsClientArguments{.settings = settings}.options();
  CHECK(options->includes_system_ca_certificates);
  CHECK(options->cipher_suites == settings.cipher_suites);
  CHECK(options->curve_preferences == std::vector<std::string>{"CurveP384"});
}

TEST_CASE("otelcol clients go without TLS only if they are insecure and have no authority") {
  CHECK(TlsClientArguments{}.uses_tls());
  CHECK_FALSE(TlsClientArguments{.insecure = true}.uses_tls());
  CHECK(TlsClientArguments{.settings = {.ca_pem = "x"}, .insecure = true}.uses_tls());
  CHECK(TlsClientArguments{.settings = {.ca_file = "x"}, .insecure = true}.uses_tls());
}

TEST_CASE("otelcol servers refuse all clients if client_ca_file is written but empty") {
  using enum net::ClientAuth;
  CHECK(TlsServerArguments{}.options()->client_auth == no_client_cert);
  CHECK(TlsServerArguments{.client_ca_file = ""}.options()->client_auth == refuse_all);
  CHECK(TlsServerArguments{.client_ca_file = "ca.pem"}.options()->client_auth ==
        require_and_verify_client_cert);
}

TEST_CASE("otelcol components take weak cipher suites only where they are allowed") {
  TlsSettings settings;
  settings.cipher_suites = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  CHECK(refusal_of(settings).empty());
  settings.cipher_suites = {"TLS_RSA_WITH_AES_128_CBC_SHA"};
  CHECK(refusal_of(settings) == "invalid TLS cipher suite: \"TLS_RSA_WITH_AES_128_CBC_SHA\"");
  settings.include_insecure_cipher_suites = true;
  CHECK(refusal_of(settings).empty());
  settings.cipher_suites = {"x"};
  CHECK(refusal_of(settings) == "invalid TLS cipher suite: \"x\"");
}

}  // namespace alloy::otelcol
