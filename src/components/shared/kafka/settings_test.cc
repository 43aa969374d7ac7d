#include "components/shared/kafka/settings.h"

#include <doctest/doctest.h>

#include "base/testing/test_variable.h"
#include "components/shared/kafka/configuration.h"

namespace alloy::kafka {
namespace {

std::string setting_for(const Security& security, std::string_view name) {
  Settings settings;
  REQUIRE(add_security(security, settings));
  const auto found = std::ranges::find(settings, name, &Settings::value_type::first);
  return found == settings.end() ? "" : found->second;
}

}  // namespace

TEST_CASE("Kafka's protocol follows from TLS and SASL") {
  const Sasl plain{.mechanism = "PLAIN"};
  const net::TlsClientOptions tls{.ca_pem = "x"};
  CHECK(setting_for({}, "security.protocol") == "plaintext");
  CHECK(setting_for({.tls = tls}, "security.protocol") == "ssl");
  CHECK(setting_for({.sasl = plain}, "security.protocol") == "sasl_plaintext");
  CHECK(setting_for({.tls = tls, .sasl = plain}, "security.protocol") == "sasl_ssl");
}

TEST_CASE("Kafka's clients trust the system's authorities where Go's do") {
  const auto bundle =
      FileInMemory::create("-----BEGIN CERTIFICATE-----\nc3lz\n-----END CERTIFICATE-----\n");
  const TestVariable file("SSL_CERT_FILE", bundle.value()->path());
  net::TlsClientOptions tls;
  CHECK(setting_for({.tls = tls}, "ssl.ca.pem").contains("c3lz"));
  tls.ca_pem = "own";
  CHECK(setting_for({.tls = tls}, "ssl.ca.pem") == "own");
  tls.includes_system_ca_certificates = true;
  CHECK(setting_for({.tls = tls}, "ssl.ca.pem").contains("c3lz"));
  CHECK(setting_for({.tls = tls}, "ssl.ca.pem").contains("own"));
}

TEST_CASE("the names for Kerberos stay text in the command that gets the ticket") {
  const Sasl sasl{.mechanism = "GSSAPI",
                  .user = "a'; id #",
                  .kerberos = Kerberos{.realm = "R", .keytab_file = "/%{x}", .config_file = "/c"}};
  CHECK(setting_for({.sasl = sasl}, "sasl.kerberos.kinit.cmd") ==
        R"(KRB5_CONFIG='/c' kinit -k -t '/%''{x}' -- 'a'\''; id #@R')");
}

TEST_CASE("a library that can't do SCRAM is named instead of the password") {
  constexpr std::string_view refusal = "invalid credentials with SASL mechanism SCRAM-SHA-512";
  CHECK(explained(refusal, 0x020002ff).contains("librdkafka 2.0.2 can't log in to Kafka 4"));
  CHECK(explained(refusal, 0x020601ff) == refusal);
  CHECK(explained("Invalid username or password", 0x020002ff) == "Invalid username or password");
}

}  // namespace alloy::kafka
