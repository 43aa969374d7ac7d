#include "components/otelcol/shared/arguments/kafka_client.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/aws/signed_client.h"
#include "net/tls/tls_names.h"
#include "text/base64.h"

namespace alloy::otelcol {
namespace {

using LibrarySettings = std::vector<std::pair<std::string, std::string>>;

// "2.0.0"
bool is_kafka_version(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '.');
  return parts.size() >= 2 && parts.size() <= 4 &&
         std::ranges::all_of(parts, [](std::string_view part) {
           return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
         });
}

Result<> add_tls(const TlsClientArguments& tls, LibrarySettings& settings) {
  if (!tls.server_name.empty()) {
    return fail("tls: server_name is not supported for Kafka", ErrorKind::invalid);
  }
  using net::TlsVersion;
  TRY(const net::TlsClientOptions options, tls.options());
  const bool has_newest =
      options.max_version == TlsVersion::unspecified || options.max_version == TlsVersion::tls13;
  if (options.min_version == TlsVersion::tls13 || !has_newest) {
    return fail("tls: the library for Kafka chooses between TLS 1.2 and 1.3 by itself",
                ErrorKind::invalid);
  }
  const bool has_ca = !tls.settings.ca_pem.empty() || !tls.settings.ca_file.empty();
  if (tls.settings.include_system_ca_certs_pool && has_ca) {
    return fail("tls: include_system_ca_certs_pool is not supported for Kafka beside other CAs",
                ErrorKind::invalid);
  }
  TRY(const std::string ciphers, net::cipher_list(tls.settings.cipher_suites));
  if (!ciphers.empty()) settings.emplace_back("ssl.cipher.suites", ciphers);
  const std::array<std::pair<const char*, const std::string*>, 6> given = {
      {{"ssl.ca.pem", &tls.settings.ca_pem},
       {"ssl.ca.location", &tls.settings.ca_file},
       {"ssl.certificate.pem", &tls.settings.cert_pem},
       {"ssl.certificate.location", &tls.settings.cert_file},
       {"ssl.key.pem", &tls.settings.key_pem.value},
       {"ssl.key.location", &tls.settings.key_file}}};
  for (const auto& [name, value] : given) {
    if (!value->empty()) settings.emplace_back(name, *value);
  }
  if (tls.insecure_skip_verify) {
    settings.emplace_back("enable.ssl.certificate.verification", "false");
  }
  return {};
}

Result<> add_kerberos(const KafkaKerberosArguments& kerberos, LibrarySettings& settings) {
  if (!kerberos.use_keytab) {
    return fail("kerberos: only credentials in a keytab are supported", ErrorKind::invalid);
  }
  settings.emplace_back("sasl.mechanisms", "GSSAPI");
  if (!kerberos.service_name.empty()) {
    settings.emplace_back("sasl.kerberos.service.name", kerberos.service_name);
  }
  settings.emplace_back("sasl.kerberos.principal",
                        kerberos.realm.empty()
                            ? kerberos.username
                            : fmt::format("{}@{}", kerberos.username, kerberos.realm));
  settings.emplace_back("sasl.kerberos.keytab", kerberos.keytab_file);
  if (!kerberos.config_file.empty()) {
    if (kerberos.config_file.find_first_of("'\\") != std::string::npos) {
      return fail("kerberos: config_file has a character that no shell takes", ErrorKind::invalid);
    }
    settings.emplace_back("sasl.kerberos.kinit.cmd",
                          fmt::format("KRB5_CONFIG='{}' kinit -t \"%{{sasl.kerberos.keytab}}\" -k "
                                      "%{{sasl.kerberos.principal}}",
                                      kerberos.config_file));
  }
  return {};
}

// Tells whether there are any credentials besides certificates.
Result<bool> add_sasl(const KafkaAuthenticationArguments& authentication,
                      KafkaClientSettings& settings) {
  LibrarySettings& library = settings.library;
  const auto add_password = [&](const std::string& mechanism, const std::string& name,
                                const Secret& password) {
    library.emplace_back("sasl.mechanisms", mechanism);
    library.emplace_back("sasl.username", name);
    library.emplace_back("sasl.password", password.value);
  };
  if (const auto& sasl = authentication.sasl) {
    if (sasl->mechanism == "AWS_MSK_IAM_OAUTHBEARER") {
      if (!sasl->aws_msk) return fail("sasl: aws_msk is required", ErrorKind::invalid);
      settings.token_region = sasl->aws_msk->region;
      library.emplace_back("sasl.mechanisms", "OAUTHBEARER");
      return true;
    }
    constexpr std::array known = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
    if (std::ranges::find(known, sasl->mechanism) == known.end()) {
      return fail(fmt::format("sasl: mechanism {} is not supported", quote(sasl->mechanism)),
                  ErrorKind::invalid);
    }
    add_password(sasl->mechanism, sasl->username, sasl->password);
    return true;
  }
  if (const auto& kerberos = authentication.kerberos) {
    TRY(add_kerberos(*kerberos, library));
    return true;
  }
  if (const auto& plaintext = authentication.plaintext) {
    add_password("PLAIN", plaintext->username, plaintext->password);
    return true;
  }
  return false;
}

}  // namespace

std::string in_milliseconds(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

Result<KafkaClientSettings> kafka_client_settings_of(const KafkaClientArguments& arguments) {
  if (!is_kafka_version(arguments.protocol_version)) {
    return fail(fmt::format("invalid version `{}`", arguments.protocol_version),
                ErrorKind::invalid);
  }
  if (arguments.brokers.empty()) return fail("no brokers are given", ErrorKind::invalid);
  std::string brokers;
  for (const std::string& broker : arguments.brokers) {
    brokers += (brokers.empty() ? "" : ",") + broker;
  }
  const KafkaMetadataArguments metadata = arguments.metadata.value_or(KafkaMetadataArguments());
  KafkaClientSettings settings{
      .library = {{"bootstrap.servers", brokers},
                  {"client.id", arguments.client_id},
                  {"connections.max.idle.ms", in_milliseconds(arguments.conn_idle_timeout)},
                  {"topic.metadata.refresh.interval.ms",
                   in_milliseconds(metadata.refresh_interval)},
                  {"topic.metadata.refresh.sparse", metadata.full ? "false" : "true"},
                  {"log.connection.close", "false"}},
      .token_region = {}};
  if (metadata.retry) {
    settings.library.emplace_back(
        "topic.metadata.refresh.fast.interval.ms",
        in_milliseconds(std::max<Duration>(metadata.retry->backoff, 1ms)));
  }
  const KafkaAuthenticationArguments authentication =
      arguments.authentication.value_or(KafkaAuthenticationArguments());
  const auto& tls = arguments.tls ? arguments.tls : authentication.tls;
  const bool has_tls = tls && !tls->insecure;
  if (has_tls) TRY(add_tls(*tls, settings.library));
  TRY(const bool has_sasl, add_sasl(authentication, settings));
  settings.library.emplace_back("security.protocol", has_sasl
                                                         ? (has_tls ? "sasl_ssl" : "sasl_plaintext")
                                                         : (has_tls ? "ssl" : "plaintext"));
  return settings;
}

// A presigned URL is the token (github.com/aws/aws-msk-iam-sasl-signer-go).
Task<Result<std::string>> make_kafka_token(std::string region, const Options* options,
                                           StopToken stop) {
  CO_TRY(const auto source,
         aws::CredentialSource::create({.region = region}, options->executor, options->clock));
  CO_TRY(const aws::Credentials credentials, co_await source->get(std::move(stop)));
  CO_TRY(const net::Url url,
         net::parse_url(fmt::format(
             "https://kafka.{}.amazonaws.com/?Action=kafka-cluster%3AConnect", region)));
  const std::string signed_url =
      aws::presign({.method = "GET",
                    .url = url,
                    .headers = {},
                    .body = {},
                    .region = region,
                    .service = "kafka-cluster"},
                   credentials, options->clock.wall(), kafka_token_lifetime);
  std::string token = encode_base64(signed_url + "&User-Agent=alloy", Base64Alphabet::url);
  while (token.ends_with('=')) token.pop_back();
  co_return token;
}

}  // namespace alloy::otelcol
