// The login leaves a token in ~/.aws/sso/cache, which is renewed as long as the session lasts
// (docs.aws.amazon.com/sdkref/latest/guide/feature-sso-credentials.html).
#include "components/shared/aws/single_sign_on.h"

#include <map>

#include <fmt/format.h>

#include "base/time/time_text.h"
#include "components/shared/aws/endpoints.h"
#include "net/signing.h"
#include "net/url.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"

namespace alloy::aws {
namespace {

using clouds::CloudContext;
using clouds::CloudRequest;

// A token is renewed when it expires within this time.
constexpr Duration sign_in_margin = 5min;

constexpr std::string_view refused =
    "the SSO session has expired or is invalid, to refresh this SSO session run aws sso login with "
    "the corresponding profile";

struct Login {
  std::string access_token;
  std::optional<WallTime> expires;
  // These fields are needed to renew the token. They are empty in legacy logins.
  std::string refresh_token;
  std::string client_id;
  std::string client_secret;
};

Result<Login> read_login(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  Login login{.access_token = std::string(root["accessToken"].text()),
              .expires = parse_rfc3339(root["expiresAt"].text()),
              .refresh_token = std::string(root["refreshToken"].text()),
              .client_id = std::string(root["clientId"].text()),
              .client_secret = std::string(root["clientSecret"].text())};
  TRY(document.check());
  return login;
}

std::string url_of(std::string_view service, const SingleSignOn& login,
                   const CloudContext& cloud_context) {
  return service_url(service, login.region,
                     [&](const char* name) { return cloud_context.variable(name); });
}

// Returns the JSON object with the `changed` members replaced. Only string members are kept.
Result<std::string> with_members(std::string_view json,
                                 const std::map<std::string_view, std::string>& changed) {
  TRY(const auto document, JsonDocument::parse(json));
  std::map<std::string_view, std::string> members;
  for (const auto& [name, value] : document.root().members())
    if (value.is_text()) members[name] = value.text();
  for (const auto& [name, value] : changed) members[name] = value;
  JsonObject out;
  for (const auto& [name, value] : members) out.text(name, value);
  return out.json();
}

// Renews the token and writes it to the shared cache file, because the old token becomes invalid
// for other programs too.
Task<Result<std::string>> renew(std::shared_ptr<CloudContext> cloud_context, SingleSignOn sso,
                                std::string path, std::string text, StopToken stop) {
  CO_TRY(const Login login, read_login(text));
  if (login.refresh_token.empty()) co_return fail(std::string(refused));
  JsonObject body;
  body.text("grantType", "refresh_token").text("clientId", login.client_id);
  body.text("clientSecret", login.client_secret).text("refreshToken", login.refresh_token);
  CloudRequest request{.method = "POST",
                       .url = url_of("oidc", sso, *cloud_context) + "/token",
                       .headers = {{"Content-Type", "application/json"}},
                       .body = body.json()};
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  if (!answer.is_success()) co_return fail(fmt::format("{}: {}", refused, answer.status_line));
  CO_TRY(const auto document, JsonDocument::parse(answer.body));
  std::string token(document.root()["accessToken"].text());
  const std::string next(document.root()["refreshToken"].text());
  const std::chrono::seconds lifetime(document.root()["expiresIn"].integer());
  CO_TRY(document.check());
  const WallTime expires = cloud_context->clock().wall() + lifetime;
  CO_TRY(auto kept,
         with_members(text, {{"accessToken", token},
                             {"refreshToken", next.empty() ? login.refresh_token : next},
                             {"expiresAt",
                              format_rfc3339(std::chrono::floor<std::chrono::seconds>(expires))}}));
  CO_TRY(co_await cloud_context->write(std::move(path), std::move(kept)));
  co_return token;
}

Result<TimedCredentials> read_answer(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode found = document.root()["roleCredentials"];
  const TimedCredentials credentials{
      {.access_key = std::string(found["accessKeyId"].text()),
       .secret_key = std::string(found["secretAccessKey"].text()),
       .session_token = std::string(found["sessionToken"].text())},
      WallTime{std::chrono::milliseconds(found["expiration"].integer())}};
  TRY(document.check());
  if (credentials.credentials.access_key.empty()) return fail("the answer has no credentials");
  return credentials;
}

}  // namespace

Result<std::optional<SingleSignOn>> SingleSignOn::of(const Profile& profile,
                                                     const Profiles& profiles) {
  const auto text = [](const Profile& from, std::string_view name) {
    return std::string(entry(from, name));
  };
  SingleSignOn login{.session = text(profile, "sso_session"),
                     .start_url = text(profile, "sso_start_url"),
                     .region = text(profile, "sso_region"),
                     .account = text(profile, "sso_account_id"),
                     .role = text(profile, "sso_role_name")};
  if (login.session.empty() && login.start_url.empty() && login.region.empty() &&
      login.account.empty() && login.role.empty())
    return std::nullopt;
  if (!login.session.empty()) {
    const Profile* session = profiles.find_session(login.session);
    if (session == nullptr) return fail("failed to find SSO session section, " + login.session);
    login.start_url = text(*session, "sso_start_url");
    login.region = text(*session, "sso_region");
  }
  for (const auto& [name, value] :
       {std::pair<std::string_view, std::string_view>("sso_region", login.region),
        {"sso_start_url", login.start_url},
        {"sso_account_id", login.account},
        {"sso_role_name", login.role}})
    if (value.empty())
      return fail(fmt::format("the profile is configured to use SSO but is missing {}", name));
  return login;
}

Task<Result<TimedCredentials>> ask_single_sign_on(std::shared_ptr<CloudContext> cloud_context,
                                                  SingleSignOn login, StopToken stop) {
  const std::string path =
      fmt::format("{}/.aws/sso/cache/{}.json", cloud_context->variable("HOME"),
                  net::sha1_hex(login.session.empty() ? login.start_url : login.session));
  const auto text = co_await cloud_context->read(path);
  if (!text) co_return fail(fmt::format("{}: {}", refused, text.error().message()));
  CO_TRY(const Login kept, read_login(*text));
  std::string token = kept.access_token;
  const WallTime now = cloud_context->clock().wall();
  if (token.empty() || (kept.expires && *kept.expires < now + sign_in_margin)) {
    auto renewed = co_await renew(cloud_context, login, path, *text, stop);
    // If the renewal fails, the old token is used until it expires.
    const bool is_valid = !token.empty() && kept.expires && *kept.expires > now;
    if (!renewed && !is_valid) co_return std::unexpected(std::move(renewed).error());
    if (renewed) token = *std::move(renewed);
  }
  CloudRequest request{
      .url = fmt::format(
          "{}/federation/credentials?{}", url_of("portal.sso", login, *cloud_context),
          net::encode_query({{"account_id", login.account}, {"role_name", login.role}}))};
  request.headers.add("x-amz-sso_bearer_token", token);
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  if (answer.status == 401) co_return fail(std::string(refused));
  if (!answer.is_success())
    co_return fail("asking SSO for the credentials of a role: " + answer.status_line);
  co_return read_answer(answer.body);
}

}  // namespace alloy::aws
