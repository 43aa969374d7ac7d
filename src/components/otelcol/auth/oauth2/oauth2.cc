// otelcol.auth.oauth2 gives clients tokens of an OAuth 2.0 server.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/auth/oauth2/statement.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/owner_file.h"
#include "components/shared/outgoing/storage/owners.h"
#include "net/tls/tls_client_context.h"

namespace alloy::otelcol::auth_oauth2 {
namespace {

using cloud_tokens::JwtAlgorithm;

constexpr std::string_view client_credentials = "client_credentials";
constexpr std::string_view statement_grant = "urn:ietf:params:oauth:grant-type:jwt-bearer";

struct Arguments {
  std::string client_id;
  std::string client_id_file;
  Secret client_secret;
  std::string client_secret_file;
  std::string client_certificate_key_id;
  Secret client_certificate_key;
  std::string client_certificate_key_file;
  std::string grant_type = "client_credentials";
  std::string signature_algorithm;
  std::string iss;
  std::string audience;
  std::map<std::string, Value> claims;
  std::string token_url;
  std::map<std::string, std::vector<std::string>> endpoint_params;
  std::vector<std::string> scopes;
  std::optional<TlsClientArguments> tls;
  Duration timeout = 0s;
  Duration expiry_buffer = 5min;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::client_id>("client_id", "Id of the client."),
        optional<&T::client_id_file>("client_id_file",
                                     "Path of a file with the client id; takes precedence."),
        optional<&T::client_secret>("client_secret", "Secret of the client."),
        optional<&T::client_secret_file>(
            "client_secret_file", "Path of a file with the client secret; takes precedence."),
        optional<&T::client_certificate_key_id>("client_certificate_key_id",
                                                "Id of the signing key."),
        optional<&T::client_certificate_key>("client_certificate_key",
                                             "Private key (PEM) that signs the JWT."),
        optional<&T::client_certificate_key_file>(
            "client_certificate_key_file",
            "Path of a file with the signing key; takes precedence."),
        optional<&T::grant_type>(
            "grant_type",
            "Grant type: client_credentials, or urn:ietf:params:oauth:grant-type:jwt-bearer."),
        optional<&T::signature_algorithm>(
            "signature_algorithm", "Signature algorithm: RS256 (the default), RS384 or RS512."),
        optional<&T::iss>("iss", "Issuer of the JWT; by default, the client id."),
        optional<&T::audience>("audience", "Audience of the JWT; by default, token_url."),
        optional<&T::claims>("claims", "Additional claims of the JWT."),
        required<&T::token_url>("token_url", "URL of the token endpoint.").hidden(Secrecy::url),
        optional<&T::endpoint_params>("endpoint_params", "Additional parameters of the request.")
            .hidden(),
        optional<&T::scopes>("scopes", "Scopes to request."),
        block<&T::tls>("tls", "TLS settings for the token endpoint."),
        optional<&T::timeout>("timeout", "Timeout for the token endpoint; 0 means none."),
        optional<&T::expiry_buffer>("expiry_buffer",
                                    "Remaining lifetime at which a token is renewed."),
        block<&T::debug_metrics>("debug_metrics", "Settings for the component's own metrics.")
            .ignored("This component has no metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

Result<JwtAlgorithm> algorithm_of(std::string_view name) {
  if (name.empty() || name == "RS256") return JwtAlgorithm::rs256;
  if (name == "RS384") return JwtAlgorithm::rs384;
  if (name == "RS512") return JwtAlgorithm::rs512;
  return fail("unknown signature algorithm " + quote(name), ErrorKind::invalid);
}

Result<> check_grant(const Arguments& a) {
  if (a.grant_type.empty() || a.grant_type == client_credentials) return {};
  if (a.grant_type != statement_grant) {
    return fail("unknown grant type " + quote(a.grant_type), ErrorKind::invalid);
  }
  TRY(algorithm_of(a.signature_algorithm));
  return {};
}

outgoing::Owners owners_of(const net::OAuth2& options, const net::OAuth2Details& details) {
  outgoing::DestinationIdentity login;
  add_token_issuer(login, options.token_url, details.parameters);
  add_certificate(login, options.tls);
  return login.owners;
}

class Handler final : public AuthHandler {
 public:
  Handler(Executor& executor, net::OAuth2 options, std::string user_agent,
          net::OAuth2Details details, Duration timeout, std::optional<OwnerFile> client_file)
      : strand_(executor.strand()),
        token_url_(options.token_url),
        client_id_(options.client_id),
        owners_(owners_of(options, details)),
        client_file_(std::move(client_file)),
        timeout_(timeout),
        tokens_(executor.any(), std::move(options), std::move(user_agent), std::move(details)) {}

  bool serves_clients() const override { return true; }
  bool needs_transport_security() const override { return true; }

  void identify(outgoing::DestinationIdentity& destination) const override {
    client_file_ ? client_file_->identify(destination) : destination.add_account(client_id_);
    destination.owners.insert(owners_.begin(), owners_.end());
  }
  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest, StopToken stop) override {
    auto authorization = co_await boost::asio::co_spawn(
        strand_, tokens_.authorization(timeout_, std::move(stop)), boost::asio::use_awaitable);
    if (!authorization) {
      co_return std::unexpected(
          std::move(authorization)
              .error()
              .with_context(
                  fmt::format("failed to get security token from token endpoint (endpoint {})",
                              quote(token_url_))));
    }
    // The token source read the client id's file on its own, so reading it again tells whose token
    // it is.
    if (client_file_) {
      CO_TRY(client_file_->read());
    }
    headers.set("Authorization", *std::move(authorization));
    co_return Result<>();
  }

 private:
  const AnyExecutor strand_;
  const std::string token_url_;
  const std::string client_id_;
  const outgoing::Owners owners_;
  const std::optional<OwnerFile> client_file_;
  const Duration timeout_;
  net::OAuth2TokenSource tokens_;  // Used on the strand only.
};

class OAuth2 final : public AuthComponent<Arguments> {
 public:
  using AuthComponent::AuthComponent;

 private:
  Result<AuthHandlerPointer> make_handler(const Arguments& a) override {
    net::TlsClientOptions tls;
    if (a.tls) {
      TRY(tls, a.tls->options());
      // As in Grafana Alloy, `insecure` without an authority makes the other settings irrelevant.
      const bool is_ignored = a.tls->insecure && tls.ca_pem.empty() && tls.ca_file.empty();
      if (!is_ignored) TRY(net::check_client_tls(tls));
    }
    TRY(auto details, details_of(a));
    const auto* identity = options().services.find<Identity>();
    std::optional<OwnerFile> client_file;
    if (!a.client_id_file.empty())
      client_file = watch({.path = a.client_id_file, .if_empty = OwnerFile::IfEmpty::wait});
    return std::make_shared<Handler>(options().executor,
                                     net::OAuth2{.client_id = a.client_id,
                                                 .client_secret = a.client_secret.value,
                                                 .client_secret_file = a.client_secret_file,
                                                 .scopes = a.scopes,
                                                 .token_url = a.token_url,
                                                 .endpoint_params = {},
                                                 .tls = std::move(tls),
                                                 .proxy = {.from_environment = true}},
                                     identity == nullptr ? "Alloy" : otlp_user_agent(*identity),
                                     std::move(details), a.timeout, std::move(client_file));
  }

  Result<net::OAuth2Details> details_of(const Arguments& a) const {
    net::OAuth2Details details{.expiry_margin = a.expiry_buffer,
                               .client_id_file = a.client_id_file,
                               .make_form = {},
                               .parameters = {}};
    for (const auto& [name, values] : a.endpoint_params) {
      for (const std::string& value : values) details.parameters.emplace(name, value);
    }
    TRY(check_grant(a));
    if (a.grant_type != statement_grant) return details;
    TRY(const JwtAlgorithm algorithm, algorithm_of(a.signature_algorithm));
    details.make_form = [clock = &clock(),
                         statement = Statement{.client_id = a.client_id,
                                               .client_id_file = a.client_id_file,
                                               .key = a.client_certificate_key.value,
                                               .key_file = a.client_certificate_key_file,
                                               .key_id = a.client_certificate_key_id,
                                               .algorithm = algorithm,
                                               .issuer = a.iss,
                                               .audience = a.audience,
                                               .token_url = a.token_url,
                                               .claims = a.claims,
                                               .scopes = a.scopes,
                                               .parameters = details.parameters}] {
      return make_statement_form(statement, clock->wall());
    };
    return details;
  }
};

}  // namespace
}  // namespace alloy::otelcol::auth_oauth2

namespace alloy {

extern constexpr ComponentType otelcol_auth_oauth2 = {
    .name = "otelcol.auth.oauth2",
    .doc = "Adds OAuth 2.0 tokens to the requests of exporters.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::auth_oauth2::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_oauth2::OAuth2>,
    .check_start = start_check<otelcol::auth_oauth2::Arguments, otelcol::auth_oauth2::check_grant>,
};

}  // namespace alloy
