#include "components/otelcol/shared/arguments/tls_arguments.h"

#include <cstdio>
#include <fstream>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/test_variable.h"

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

TEST_CASE("otelcol components trust the system's authorities besides their own if told so") {
  const std::string path = fmt::format("/tmp/tls_arguments_test.{}.pem", ::getpid());
  std::ofstream(path) << "of the system";
  const TestVariable system("SSL_CERT_FILE", path);
  TlsSettings settings;
  settings.include_system_ca_certs_pool = true;
  CHECK(TlsClientArguments{.settings = settings}.options()->ca_pem.empty());
  settings.ca_pem = "own";
  CHECK(TlsClientArguments{.settings = settings}.options()->ca_pem == "own\nof the system");
  settings.ca_pem.clear();
  settings.ca_file = path;
  const auto options = TlsClientArguments{.settings = settings}.options();
  CHECK(options->ca_pem == "of the system\nof the system");
  CHECK(options->ca_file.empty());
  std::remove(path.c_str());
  CHECK(refusal_of(settings).contains("no such file"));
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
