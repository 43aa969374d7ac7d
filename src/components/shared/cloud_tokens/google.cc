#include "components/shared/cloud_tokens/google.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_text.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "net/http/client/authorization.h"
#include "net/url.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {
namespace {

using Pointer = std::shared_ptr<CloudContext>;

constexpr std::string_view token_url_usual = "https://oauth2.googleapis.com/token";
constexpr std::string_view jwt_grant = "urn:ietf:params:oauth:grant-type:jwt-bearer";
constexpr std::string_view metadata_host = "169.254.169.254";
constexpr Duration machine_timeout = 5s;
constexpr int64_t lifetime_seconds_usual = 3600;

std::string text_or(const JsonNode& node, std::string_view otherwise) {
  const std::string_view text = node.text();
  return std::string(text.empty() ? otherwise : text);
}

CloudRequest ask_as_user(const JsonNode& key) {
  const auto text = [&](std::string_view name) { return std::string(key[name].text()); };
  return form_request(text_or(key["token_uri"], token_url_usual),
                      {{"grant_type", "refresh_token"},
                       {"client_id", text("client_id")},
                       {"client_secret", text("client_secret")},
                       {"refresh_token", text("refresh_token")}});
}

// Creates the token request for a user of an external identity provider that Google trusts.
CloudRequest ask_as_external_user(const JsonNode& key) {
  const auto text = [&](std::string_view name) { return std::string(key[name].text()); };
  CloudRequest request =
      form_request(text("token_url"),
                   {{"grant_type", "refresh_token"}, {"refresh_token", text("refresh_token")}});
  request.headers.add("Authorization",
                      net::basic_authorization(text("client_id"), text("client_secret")));
  return request;
}

// The metadata server expects commas between scopes
// (cloud.google.com/run/docs/securing/service-identity#access_tokens).
Task<Result<OAuth2Token>> ask_machine(Pointer cloud_context, std::string scope, StopToken stop) {
  std::ranges::replace(scope, ' ', ',');
  CloudRequest request =
      ask_google_machine(*cloud_context, "/instance/service-accounts/default/token?" +
                                             net::encode_query({{"scopes", std::move(scope)}}));
  auto token =
      co_await ask_for_token(std::move(cloud_context), std::move(request), std::move(stop));
  if (token) co_return token;
  co_return std::unexpected(std::move(token).error().with_context(
      "google: could not find default credentials, and the machine gives none"));
}

Task<Result<OAuth2Token>> ask_as_impersonated(Pointer cloud_context, std::string json,
                                              std::string scope, StopToken stop) {
  CO_TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  Impersonation wanted{.url = std::string(root["service_account_impersonation_url"].text()),
                       .scope = scope};
  for (const std::string_view delegate : root["delegates"].texts())
    wanted.delegates.emplace_back(delegate);
  const JsonNode source = root["source_credentials"];
  if (wanted.url.empty() || !source)
    co_return fail(
        "missing 'source_credentials' field or 'service_account_impersonation_url' in credentials");
  std::string source_json = source.minified();
  CO_TRY(document.check());
  CO_TRY(auto own, co_await ask_google_with(cloud_context, std::move(source_json), scope, stop));
  co_return co_await impersonate(cloud_context, std::move(wanted), std::move(own), std::move(stop));
}

}  // namespace

Result<CloudRequest> ask_as_service_account(const JsonNode& key, std::string_view claim,
                                            std::string_view value, WallTime now) {
  const std::string url = text_or(key["token_uri"], token_url_usual);
  const int64_t seconds = to_unix_milliseconds(now) / 1000;
  JsonObject header;
  header.text("alg", "RS256").text("typ", "JWT").optional_text("kid", key["private_key_id"].text());
  JsonObject claims;
  claims.text("iss", key["client_email"].text()).text(claim, value);
  claims.text("aud", text_or(key["audience"], url));
  claims.number("iat", seconds).number("exp", seconds + lifetime_seconds_usual);
  TRY(std::string assertion,
      sign_jwt(header.json(), claims.json(), std::string(key["private_key"].text())));
  return form_request(
      url, {{"grant_type", std::string(jwt_grant)}, {"assertion", std::move(assertion)}});
}

CloudRequest ask_google_machine(const CloudContext& cloud_context, std::string_view path) {
  std::string host = cloud_context.variable("GCE_METADATA_HOST");
  if (host.empty()) host = metadata_host;
  return {.url = fmt::format("http://{}/computeMetadata/v1{}", host, path),
          .headers = {{"Metadata-Flavor", "Google"}},
          .whom = Whom::machine,
          .timeout = machine_timeout};
}

Task<Result<OAuth2Token>> impersonate(Pointer cloud_context, Impersonation wanted, OAuth2Token own,
                                      StopToken stop) {
  const auto seconds =
      wanted.lifetime_seconds > 0 ? wanted.lifetime_seconds : lifetime_seconds_usual;
  JsonObject body;
  if (!wanted.delegates.empty()) body.texts("delegates", wanted.delegates);
  body.text("lifetime", fmt::format("{}s", seconds)).texts("scope", split(wanted.scope, ' '));
  CloudRequest request{.method = "POST",
                       .url = wanted.url,
                       .headers = {{"Content-Type", "application/json"},
                                   {"Authorization", std::move(own.authorization)}},
                       .body = body.json()};
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  if (!answer.is_success())
    co_return fail(fmt::format("oauth2/google: status code {}: {}", answer.status, answer.body));
  CO_TRY(const auto document, JsonDocument::parse(answer.body));
  const std::string token(document.root()["accessToken"].text());
  const auto expires = parse_rfc3339(document.root()["expireTime"].text());
  CO_TRY(document.check());
  if (token.empty() || !expires) co_return fail("oauth2/google: the answer has no token");
  const Clock& clock = cloud_context->clock();
  co_return OAuth2Token{.authorization = "Bearer " + token,
                        .expires = clock.steady() + (*expires - clock.wall())};
}

Task<Result<OAuth2Token>> ask_google_with(Pointer cloud_context, std::string json,
                                          std::string scope, StopToken stop) {
  CO_TRY(const auto document, JsonDocument::parse(json));
  const JsonNode key = document.root();
  const std::string kind(key["type"].text());
  CO_TRY(document.check());
  if (kind == "external_account")
    co_return co_await ask_google_as_external(cloud_context, json, std::move(scope), stop);
  if (kind == "impersonated_service_account")
    co_return co_await ask_as_impersonated(cloud_context, json, std::move(scope), stop);
  CloudRequest request;
  if (kind == "service_account" || kind == "gdch_service_account") {
    CO_TRY(request, ask_as_service_account(key, "scope", scope, cloud_context->clock().wall()));
  } else if (kind == "authorized_user") {
    request = ask_as_user(key);
  } else if (kind == "external_account_authorized_user") {
    request = ask_as_external_user(key);
  } else if (kind.empty()) {
    co_return fail("missing 'type' field in credentials");
  } else {
    co_return fail("unknown credential type: " + quote(kind));
  }
  CO_TRY(document.check());
  co_return co_await ask_for_token(std::move(cloud_context), std::move(request), std::move(stop));
}

Task<Result<std::optional<GoogleCredentials>>> find_google_credentials(Pointer cloud_context) {
  std::string file = cloud_context->variable("GOOGLE_APPLICATION_CREDENTIALS");
  if (file.empty()) {
    file = cloud_context->variable("HOME") + "/.config/gcloud/application_default_credentials.json";
    if (!co_await cloud_context->exists(file)) co_return std::nullopt;
  }
  CO_TRY(auto json, co_await cloud_context->read(file));
  co_return GoogleCredentials{std::move(file), std::move(json)};
}

Task<Result<OAuth2Token>> ask_google(Pointer cloud_context, std::string credentials_file,
                                     std::string scope, StopToken stop) {
  std::optional<GoogleCredentials> found;
  if (credentials_file.empty()) {
    CO_TRY(found, co_await find_google_credentials(cloud_context));
  } else {
    CO_TRY(auto json, co_await cloud_context->read(credentials_file));
    found = GoogleCredentials{std::move(credentials_file), std::move(json)};
  }
  if (!found) co_return co_await ask_machine(std::move(cloud_context), std::move(scope), stop);
  auto token = co_await ask_google_with(cloud_context, std::move(found->json), std::move(scope),
                                        std::move(stop));
  if (token) co_return token;
  co_return std::unexpected(std::move(token).error().with_context(found->file));
}

std::shared_ptr<TokenSource> google_tokens(Pointer cloud_context, std::string credentials_file,
                                           std::string scope) {
  Clock& clock = cloud_context->clock();
  return std::make_shared<TokenSource>(
      [cloud_context = std::move(cloud_context), file = std::move(credentials_file),
       scope = std::move(scope)](StopToken stop) {
        return ask_google(cloud_context, file, scope, std::move(stop));
      },
      clock);
}

}  // namespace alloy::cloud_tokens
