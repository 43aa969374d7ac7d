#include "components/shared/kafka/settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "net/tls/ca_certificates.h"
#include "net/tls/tls_names.h"

namespace alloy::kafka {
namespace {

void add_unless_empty(const char* name, const std::string& value, Settings& settings) {
  if (!value.empty()) settings.emplace_back(name, value);
}

// Passes the CA certificates explicitly, since librdkafka would only search OpenSSL's built-in
// path.
Result<> add_ca_certificates(const net::TlsClientOptions& tls, Settings& settings) {
  const bool has_own = !tls.ca_pem.empty() || !tls.ca_file.empty();
  if (has_own && !tls.includes_system_ca_certificates) {
    add_unless_empty("ssl.ca.pem", tls.ca_pem, settings);
    add_unless_empty("ssl.ca.location", tls.ca_file, settings);
    return {};
  }
  std::string all = net::system_ca_certificates();
  if (!tls.ca_pem.empty()) all += "\n" + tls.ca_pem;
  if (!tls.ca_file.empty()) {
    TRY(const std::string text, read_file(tls.ca_file));
    all += "\n" + text;
  }
  add_unless_empty("ssl.ca.pem", all, settings);
  return {};
}

Result<> add_tls(const net::TlsClientOptions& tls, Settings& settings) {
  using net::TlsVersion;
  if (!tls.server_name.empty())
    return fail("tls: server_name is not supported for Kafka", ErrorKind::invalid);
  const bool has_newest =
      tls.max_version == TlsVersion::unspecified || tls.max_version == TlsVersion::tls13;
  if (tls.min_version == TlsVersion::tls13 || !has_newest) {
    return fail("tls: the library for Kafka chooses between TLS 1.2 and 1.3 by itself",
                ErrorKind::invalid);
  }
  TRY(const std::string ciphers, net::cipher_list(tls.cipher_suites));
  add_unless_empty("ssl.cipher.suites", ciphers, settings);
  TRY(const std::string curves, net::curve_list(tls.curve_preferences));
  add_unless_empty("ssl.curves.list", curves, settings);
  add_unless_empty("ssl.certificate.pem", tls.cert_pem, settings);
  add_unless_empty("ssl.certificate.location", tls.cert_file, settings);
  add_unless_empty("ssl.key.pem", tls.key_pem, settings);
  add_unless_empty("ssl.key.location", tls.key_file, settings);
  if (!tls.insecure_skip_verify) return add_ca_certificates(tls, settings);
  settings.emplace_back("enable.ssl.certificate.verification", "false");
  return {};
}

// Quotes text for the kinit command, in which librdkafka expands %{name} before a shell runs it.
std::string as_shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text) {
    if (c == '\'') {
      word += R"('\'')";
    } else if (c == '%') {
      word += "%''";
    } else {
      word += c;
    }
  }
  return word + "'";
}

void add_kerberos(const std::string& user, const Kerberos& kerberos, Settings& settings) {
  // "kafkaclient" is librdkafka's default principal.
  std::string principal = user.empty() ? "kafkaclient" : user;
  if (!user.empty() && !kerberos.realm.empty()) principal += "@" + kerberos.realm;
  settings.emplace_back("sasl.kerberos.principal", principal);
  add_unless_empty("sasl.kerberos.service.name", kerberos.service_name, settings);
  add_unless_empty("sasl.kerberos.keytab", kerberos.keytab_file, settings);
  std::string command = "kinit -k";
  if (!kerberos.config_file.empty())
    command = fmt::format("KRB5_CONFIG={} {}", as_shell_word(kerberos.config_file), command);
  if (!kerberos.keytab_file.empty()) command += " -t " + as_shell_word(kerberos.keytab_file);
  settings.emplace_back("sasl.kerberos.kinit.cmd", command + " -- " + as_shell_word(principal));
}

Result<> add_sasl(const Sasl& sasl, Settings& settings) {
  constexpr std::array with_password = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
  if (std::ranges::find(with_password, sasl.mechanism) != with_password.end()) {
    settings.emplace_back("sasl.username", sasl.user);
    settings.emplace_back("sasl.password", sasl.password);
  } else if (sasl.mechanism == "GSSAPI" && sasl.kerberos) {
    add_kerberos(sasl.user, *sasl.kerberos, settings);
  } else if (sasl.mechanism != "OAUTHBEARER") {
    return fail("error setting up kafka authentication: error unsupported sasl mechanism: " +
                    sasl.mechanism,
                ErrorKind::invalid);
  }
  settings.emplace_back("sasl.mechanisms", sasl.mechanism);
  return {};
}

}  // namespace

ConsumerSettings common_settings() {
  return {{"enable.auto.commit", "false"},
          {"enable.auto.offset.store", "false"},
          // If a consumer's offset has expired, it continues with the oldest retained message.
          {"auto.offset.reset", "earliest"},
          // Backpressure from receivers must not get the consumer removed from its group.
          {"max.poll.interval.ms", "86400000"},
          // The limit for prefetched data per consumer.
          {"queued.max.messages.kbytes", "16384"},
          {"queued.min.messages", "10000"},
          {"log.connection.close", "false"}};
}

Result<ConsumerSettings> make_settings(const std::vector<std::string>& brokers,
                                       const std::string& assignor) {
  if (brokers.empty()) return fail("no Kafka bootstrap brokers defined", ErrorKind::invalid);
  std::string servers;
  for (const std::string& broker : brokers) servers += (servers.empty() ? "" : ",") + broker;
  std::string strategy = assignor.empty() ? "range" : assignor;
  // This is the only sticky strategy that librdkafka supports.
  if (strategy == "sticky") strategy = "cooperative-sticky";
  if (strategy != "range" && strategy != "roundrobin" && strategy != "cooperative-sticky")
    return fail(fmt::format("unrecognized consumer group partition assignor: {}", assignor),
                ErrorKind::invalid);
  ConsumerSettings settings = common_settings();
  settings.insert(settings.end(), {{"bootstrap.servers", servers},
                                   {"client.id", "alloy"},
                                   {"partition.assignment.strategy", strategy},
                                   // A killed member keeps its partitions for this long.
                                   {"session.timeout.ms", "10000"},
                                   {"topic.metadata.refresh.interval.ms", "30000"}});
  return settings;
}

Result<> add_security(const Security& security, Settings& settings) {
  if (security.tls) TRY(add_tls(*security.tls, settings));
  if (security.sasl) TRY(add_sasl(*security.sasl, settings));
  settings.emplace_back("security.protocol", fmt::format("{}{}", security.sasl ? "sasl_" : "",
                                                         security.tls ? "ssl" : "plaintext"));
  return {};
}

}  // namespace alloy::kafka
