#include "components/otelcol/shared/arguments/kafka_client.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/aws/signed_client.h"
#include "components/shared/kafka/settings.h"
#include "text/base64.h"

namespace alloy::otelcol {
namespace {

// Accepts a version such as "2.0.0".
bool is_kafka_version(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '.');
  return parts.size() >= 2 && parts.size() <= 4 &&
         std::ranges::all_of(parts, [](std::string_view part) {
           return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
         });
}

// Returns nothing if there are no credentials besides certificates.
Result<std::optional<kafka::Sasl>> sasl_of(const KafkaAuthenticationArguments& authentication) {
  if (const auto& sasl = authentication.sasl) {
    if (sasl->mechanism == "AWS_MSK_IAM_OAUTHBEARER") {
      if (!sasl->aws_msk) return fail("sasl: aws_msk is required", ErrorKind::invalid);
      return kafka::Sasl{.mechanism = "OAUTHBEARER"};
    }
    if (sasl->mechanism == "OAUTHBEARER") {
      const AuthHandlerPointer& source = sasl->oauthbearer_token_source;
      if (!source || !source->serves_clients())
        return fail("sasl: oauthbearer_token_source must be a client authenticator",
                    ErrorKind::invalid);
      return kafka::Sasl{.mechanism = "OAUTHBEARER"};
    }
    constexpr std::array known = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
    if (std::ranges::find(known, sasl->mechanism) == known.end()) {
      return fail(fmt::format("sasl: mechanism {} is not supported", quote(sasl->mechanism)),
                  ErrorKind::invalid);
    }
    return kafka::Sasl{
        .mechanism = sasl->mechanism, .user = sasl->username, .password = sasl->password.value};
  }
  if (const auto& kerberos = authentication.kerberos) {
    if (!kerberos->use_keytab)
      return fail("kerberos: only credentials in a keytab are supported", ErrorKind::invalid);
    return kafka::Sasl{.mechanism = "GSSAPI",
                       .user = kerberos->username,
                       .kerberos = kafka::Kerberos{.service_name = kerberos->service_name,
                                                   .realm = kerberos->realm,
                                                   .keytab_file = kerberos->keytab_file,
                                                   .config_file = kerberos->config_file}};
  }
  if (const auto& plain = authentication.plaintext)
    return kafka::Sasl{
        .mechanism = "PLAIN", .user = plain->username, .password = plain->password.value};
  return std::nullopt;
}

}  // namespace

std::string in_milliseconds(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

Result<KafkaClientSettings> kafka_client_settings_of(const KafkaClientArguments& arguments) {
  // The Collector's default is an empty version.
  if (!arguments.protocol_version.empty() && !is_kafka_version(arguments.protocol_version)) {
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
      .tokens = {}};
  if (metadata.retry) {
    settings.library.emplace_back(
        "topic.metadata.refresh.fast.interval.ms",
        in_milliseconds(std::max<Duration>(metadata.retry->backoff, 1ms)));
  }
  const KafkaAuthenticationArguments authentication =
      arguments.authentication.value_or(KafkaAuthenticationArguments());
  const auto& tls = arguments.tls ? arguments.tls : authentication.tls;
  kafka::Security security;
  if (tls && tls->uses_tls()) {
    TRY(security.tls, tls->options());
  }
  TRY(security.sasl, sasl_of(authentication));
  if (security.sasl && security.sasl->mechanism == "OAUTHBEARER") {
    const KafkaSaslArguments& sasl = *authentication.sasl;
    settings.tokens = sasl.mechanism == "OAUTHBEARER"
                          ? KafkaTokenSource{sasl.oauthbearer_token_source, ""}
                          : KafkaTokenSource{nullptr, sasl.aws_msk->region};
  }
  TRY(kafka::add_security(security, settings.library));
  return settings;
}

Task<Result<std::string>> make_kafka_token(KafkaTokenSource tokens, const Options* options,
                                           StopToken stop) {
  if (tokens.handler) {
    net::Headers headers;
    CO_TRY(co_await tokens.handler->authorize(headers, {}, std::move(stop)));
    const std::string_view authorization = headers.get("Authorization");
    if (authorization.empty()) co_return fail("oauthbearer_token_source has no token");
    co_return std::string(authorization.substr(authorization.find(' ') + 1));
  }
  // A presigned URL is the token (github.com/aws/aws-msk-iam-sasl-signer-go).
  const std::string& region = tokens.aws_region;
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
                   credentials, options->clock.wall(), tokens.lifetime());
  std::string token = encode_base64(signed_url + "&User-Agent=alloy", Base64Alphabet::url);
  while (token.ends_with('=')) token.pop_back();
  co_return token;
}

}  // namespace alloy::otelcol
