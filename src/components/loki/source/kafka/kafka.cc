// loki.source.kafka reads messages of Kafka topics as a member of a consumer group.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/loki/shared/kafka/source.h"
#include "components/shared/cloud_tokens/azure.h"
#include "components/shared/http_client_arguments.h"
#include "components/shared/kafka/settings.h"

namespace alloy::loki::source_kafka {
namespace {

struct OAuth {
  std::string token_provider;
  std::vector<std::string> scopes;

  static constexpr auto schema() {
    return fields(required<&OAuth::token_provider>("token_provider", "Provider of tokens: azure."),
                  required<&OAuth::scopes>("scopes", "Scopes of the token."));
  }
};

struct SaslArguments {
  std::string mechanism = "PLAIN";
  std::string user;
  Secret password;
  bool use_tls = false;
  std::optional<TlsClientArguments> tls;
  std::optional<OAuth> oauth;

  static constexpr auto schema() {
    using T = SaslArguments;
    return fields(
        optional<&T::mechanism>("mechanism", "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER."),
        optional<&T::user>("user", "User name."), optional<&T::password>("password", "Password."),
        optional<&T::use_tls>("use_tls", "Whether to use TLS."),
        block<&T::tls>("tls_config", "TLS settings for the brokers."),
        block<&T::oauth>("oauth_config", "Source of the tokens for OAUTHBEARER."));
  }
};

struct Authentication {
  std::string type = "none";
  std::optional<TlsClientArguments> tls;
  std::optional<SaslArguments> sasl;

  static constexpr auto schema() {
    using T = Authentication;
    return fields(optional<&T::type>("type", "How to authenticate: none, ssl or sasl."),
                  block<&T::tls>("tls_config", "TLS settings for the brokers, for the type ssl."),
                  block<&T::sasl>("sasl_config", "SASL settings, for the type sasl."));
  }
};

struct Arguments {
  std::vector<std::string> brokers;
  std::vector<std::string> topics;
  std::string group_id = "loki.source.kafka";
  std::string assignor = "range";
  std::string version = "2.2.1";
  std::optional<Authentication> authentication;
  bool use_incoming_timestamp = false;
  std::map<std::string, std::string> labels;
  std::vector<LogsReceiverPointer> forward_to;
  RelabelRulesPointer relabel_rules;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::brokers>("brokers", "Addresses of some brokers, as host:port."),
        required<&T::topics>("topics",
                             "Topics to read; names that begin with ^ are regular expressions."),
        optional<&T::group_id>("group_id", "Name of the consumer group."),
        optional<&T::assignor>("assignor",
                               "How to assign partitions to members: range, roundrobin or sticky."),
        optional<&T::version>("version", "Version of the brokers.")
            .ignored("Brokers report the versions that they support."),
        block<&T::authentication>("authentication", "How to authenticate."),
        optional<&T::use_incoming_timestamp>(
            "use_incoming_timestamp",
            "Whether entries keep their time instead of getting the current time."),
        optional<&T::labels>("labels", "Labels to add to every entry."),
        required<&T::forward_to>("forward_to", "Components that receive the entries."),
        optional<&T::relabel_rules>("relabel_rules",
                                    "Relabelling rules for the labels of each entry."));
  }
};

// Accepts Kafka versions such as "2.2.1", or the older form "0.10.2.0".
Result<> check_version(const std::string& version) {
  const auto parts = split(version, '.');
  const bool is_old = version.starts_with("0.");
  const bool is_valid =
      version.empty() ||
      (parts.size() == (is_old ? 4U : 3U) && std::ranges::all_of(parts, [](std::string_view part) {
         return !part.empty() &&
                std::ranges::all_of(part, [](char c) { return c >= '0' && c <= '9'; });
       }));
  if (is_valid) return {};
  return fail(fmt::format("invalid version `{}`", version), ErrorKind::invalid);
}

class Kafka final : public ComponentWith<Arguments> {
 public:
  explicit Kafka(Options options) : ComponentWith(std::move(options)), source_(this->options()) {}
  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override { return source_.run(std::move(stop)); }

 private:
  Result<> authenticate(const Authentication& authentication, kafka::SourceSettings& settings);

  kafka::Source source_;
};

Result<> Kafka::authenticate(const Authentication& authentication,
                             kafka::SourceSettings& settings) {
  const std::string& type = authentication.type;
  if (type.empty() || type == "none") return {};
  kafka::Security security;
  if (type == "ssl") {
    security.tls = authentication.tls.value_or(TlsClientArguments{}).options();
    return kafka::add_security(security, settings.consumer);
  }
  if (type != "sasl")
    return fail("error setting up kafka authentication: unsupported authentication type " + type,
                ErrorKind::invalid);
  const SaslArguments sasl = authentication.sasl.value_or(SaslArguments{});
  security.sasl = {.mechanism = sasl.mechanism, .user = sasl.user, .password = sasl.password.value};
  if (sasl.use_tls) security.tls = sasl.tls.value_or(TlsClientArguments{}).options();
  TRY(kafka::add_security(security, settings.consumer));
  if (sasl.mechanism != "OAUTHBEARER") return {};
  const OAuth oauth = sasl.oauth.value_or(OAuth{});
  if (oauth.token_provider != "azure")
    return fail(fmt::format("error setting up kafka authentication: unable to create new access "
                            "token provider: token provider '{}' is not supported",
                            oauth.token_provider),
                ErrorKind::invalid);
  TRY(settings.get_token, cloud_tokens::azure_default_tokens(options(), oauth.scopes));
  return {};
}

Result<> Kafka::update(Arguments arguments) {
  TRY(check_version(arguments.version));
  kafka::SourceSettings settings{
      .topics = std::move(arguments.topics),
      .group_id = arguments.group_id.empty() ? "promtail" : std::move(arguments.group_id),
      .labels = std::move(arguments.labels),
      .rules = std::move(arguments.relabel_rules),
      .use_incoming_timestamp = arguments.use_incoming_timestamp};
  TRY(settings.consumer, kafka::make_settings(arguments.brokers, arguments.assignor));
  if (arguments.authentication) TRY(authenticate(*arguments.authentication, settings));
  return source_.update(std::move(settings), std::move(arguments.forward_to));
}

}  // namespace
}  // namespace alloy::loki::source_kafka

namespace alloy {

extern constexpr ComponentType loki_source_kafka = {
    .name = "loki.source.kafka",
    .doc = "Reads log entries from Kafka topics.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_kafka::Arguments>,
    .create = create<loki::source_kafka::Kafka>,
};

}  // namespace alloy
