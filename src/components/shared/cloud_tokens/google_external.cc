// Workload identity federation exchanges another issuer's token, or proof of an AWS identity, for a
// Google token (cloud.google.com/iam/docs/workload-identity-federation, google.aip.dev/auth/4117).
#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/aws/sigv4.h"
#include "components/shared/cloud_tokens/google.h"
#include "net/http/client/authorization.h"
#include "net/url.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {
namespace {

using Pointer = std::shared_ptr<CloudContext>;

constexpr std::string_view exchange_url_usual = "https://sts.googleapis.com/v1/token";
constexpr std::string_view exchange_grant = "urn:ietf:params:oauth:grant-type:token-exchange";
constexpr std::string_view access_token_type = "urn:ietf:params:oauth:token-type:access_token";
constexpr std::string_view all_scopes = "https://www.googleapis.com/auth/cloud-platform";

// The content of a credentials file of the type external_account.
struct Account {
  std::string audience;
  std::string subject_token_type;
  std::string impersonation_url;
  std::string source;  // The member "credential_source" as JSON.
};

// Extracts the token, which is the whole text or a JSON member, depending on `format`.
Result<std::string> pick_token(std::string_view text, const JsonNode& format) {
  const std::string_view type = format["type"].text();
  if (type.empty() || type == "text") return std::string(trim(text));
  if (type != "json") return fail("invalid credential_source file format type");
  TRY(const auto document, JsonDocument::parse(text));
  std::string token(document.root()[format["subject_token_field_name"].text()].text());
  TRY(document.check());
  if (token.empty()) return fail("provided subject_token_field_name not found in credentials");
  return token;
}

Task<Result<std::string>> fetch(Pointer cloud_context, CloudRequest request, StopToken stop) {
  const std::string url = request.url;
  CO_TRY(auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  if (!answer.is_success())
    co_return fail(fmt::format("{}: status code {}: {}", url, answer.status, answer.body));
  co_return std::move(answer.body);
}

// The AWS identity of this machine or program.
struct AwsIdentity {
  aws::Credentials credentials;
  std::string region;
};

Task<Result<AwsIdentity>> find_aws_identity(Pointer cloud_context, std::string source_json,
                                            StopToken stop) {
  CO_TRY(const auto document, JsonDocument::parse(source_json));
  const JsonNode source = document.root();
  AwsIdentity found{{.access_key = cloud_context->variable("AWS_ACCESS_KEY_ID"),
                     .secret_key = cloud_context->variable("AWS_SECRET_ACCESS_KEY"),
                     .session_token = cloud_context->variable("AWS_SESSION_TOKEN")},
                    cloud_context->variable("AWS_REGION")};
  if (found.region.empty()) found.region = cloud_context->variable("AWS_DEFAULT_REGION");
  const bool has_keys =
      !found.credentials.access_key.empty() && !found.credentials.secret_key.empty();
  if (has_keys && !found.region.empty()) co_return found;
  net::Headers headers;
  if (const std::string url(source["imdsv2_session_token_url"].text()); !url.empty()) {
    CO_TRY(auto token, co_await fetch(cloud_context,
                                      {.method = "PUT",
                                       .url = url,
                                       .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "300"}},
                                       .whom = Whom::machine},
                                      stop));
    headers.add("X-aws-ec2-metadata-token", std::move(token));
  }
  const auto ask = [&](std::string url) {
    return fetch(cloud_context, {.url = std::move(url), .headers = headers, .whom = Whom::machine},
                 stop);
  };
  if (!has_keys) {
    const std::string url(source["url"].text());
    CO_TRY(const auto role, co_await ask(url));
    CO_TRY(const auto keys, co_await ask(fmt::format("{}/{}", url, trim(role))));
    CO_TRY(const auto answer, JsonDocument::parse(keys));
    found.credentials = {.access_key = std::string(answer.root()["AccessKeyId"].text()),
                         .secret_key = std::string(answer.root()["SecretAccessKey"].text()),
                         .session_token = std::string(answer.root()["Token"].text())};
    CO_TRY(answer.check());
  }
  if (found.region.empty()) {
    // The response is the availability zone, which consists of the region and a letter.
    CO_TRY(found.region, co_await ask(std::string(source["region_url"].text())));
    if (found.region.size() > 1) found.region.pop_back();
  }
  co_return found;
}

// Signs a GetCallerIdentity request for AWS STS. Google sends it to verify the identity.
Result<std::string> sign_aws_request(const AwsIdentity& identity, const JsonNode& source,
                                     const std::string& audience, WallTime now) {
  std::string address(source["regional_cred_verification_url"].text());
  if (address.empty())
    address = "https://sts.{region}.amazonaws.com?Action=GetCallerIdentity&Version=2011-06-15";
  constexpr std::string_view place = "{region}";
  if (const size_t at = address.find(place); at != std::string::npos)
    address.replace(at, place.size(), identity.region);
  TRY(const net::Url url, net::parse_url(address));
  const net::Headers covered = {{"x-goog-cloud-target-resource", audience}};
  net::Headers headers = aws::sign({.method = "POST",
                                    .url = url,
                                    .headers = covered,
                                    .body = "",
                                    .region = identity.region,
                                    .service = "sts"},
                                   identity.credentials, now);
  headers.add("x-goog-cloud-target-resource", audience);
  headers.add("Host", url.host_field());
  JsonList pairs;
  for (const net::Header& header : headers)
    pairs.raw(JsonObject().text("key", header.name).text("value", header.value).json());
  return net::escape_query(
      JsonObject().text("url", address).text("method", "POST").list("headers", pairs).json());
}

// Parses the output of a program: "version", "success", and the token or the error.
Result<std::string> read_program_answer(std::string_view text, WallTime now) {
  TRY(const auto document, JsonDocument::parse(text));
  const JsonNode root = document.root();
  const bool is_good = root["success"].boolean();
  const int64_t expires = root["expiration_time"].integer();
  const std::string_view member =
      root["token_type"].text().ends_with("saml2") ? "saml_response" : "id_token";
  std::string token(root[member].text());
  const std::string problem =
      fmt::format("({}) {}", root["code"].scalar_text(), root["message"].text());
  TRY(document.check());
  if (!is_good) return fail("response contains unsuccessful response: " + problem);
  if (expires != 0 && WallTime{std::chrono::seconds(expires)} <= now)
    return fail("the token returned by the executable is expired");
  if (token.empty()) return fail(fmt::format("response missing `{}` field", member));
  return token;
}

Task<Result<std::string>> ask_program(Pointer cloud_context, Account account, StopToken stop) {
  if (cloud_context->variable("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES") != "1")
    co_return fail(
        "executables need to be explicitly allowed (set GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES "
        "to '1') to run");
  CO_TRY(const auto document, JsonDocument::parse(account.source));
  const JsonNode program = document.root()["executable"];
  const std::string output_file(program["output_file"].text());
  const int64_t timeout_ms = program["timeout_millis"].integer();
  const WallTime now = cloud_context->clock().wall();
  if (!output_file.empty()) {
    // The program isn't run if its output file still has a valid token.
    const auto kept = co_await cloud_context->read(output_file);
    if (auto token = kept ? read_program_answer(*kept, now) : Result<std::string>(fail("")))
      co_return token;
  }
  Command command{.line = std::string(program["command"].text()),
                  .variables = {{"GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE", account.audience},
                                {"GOOGLE_EXTERNAL_ACCOUNT_TOKEN_TYPE", account.subject_token_type},
                                {"GOOGLE_EXTERNAL_ACCOUNT_INTERACTIVE", "0"}},
                  .timeout = std::chrono::milliseconds(
                      timeout_ms == 0 ? 30'000 : std::clamp<int64_t>(timeout_ms, 5000, 120'000))};
  if (!output_file.empty())
    command.variables.emplace("GOOGLE_EXTERNAL_ACCOUNT_OUTPUT_FILE", output_file);
  // The URL ends with "/serviceAccounts/NAME:generateAccessToken".
  const std::string_view url = account.impersonation_url;
  const std::string_view name = url.substr(url.rfind('/') + 1);
  if (name.ends_with(":generateAccessToken"))
    command.variables.emplace("GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL",
                              name.substr(0, name.rfind(':')));
  CO_TRY(document.check());
  CO_TRY(const auto output, co_await cloud_context->run(std::move(command), std::move(stop)));
  co_return read_program_answer(output, now);
}

// Returns the external identity provider's token, which is then exchanged for Google's.
Task<Result<std::string>> find_subject_token(Pointer cloud_context, Account account,
                                             StopToken stop) {
  CO_TRY(const auto document, JsonDocument::parse(account.source));
  const JsonNode source = document.root();
  const std::string_view environment = source["environment_id"].text();
  if (environment.starts_with("aws")) {
    if (environment != "aws1")
      co_return fail(fmt::format("aws version '{}' is not supported", environment.substr(3)));
    CO_TRY(const auto identity, co_await find_aws_identity(cloud_context, account.source, stop));
    co_return sign_aws_request(identity, source, account.audience, cloud_context->clock().wall());
  }
  if (const std::string file(source["file"].text()); !file.empty()) {
    CO_TRY(const auto text, co_await cloud_context->read(file));
    co_return pick_token(text, source["format"]);
  }
  if (const std::string url(source["url"].text()); !url.empty()) {
    CloudRequest request{.url = url, .whom = Whom::machine};
    for (const auto& [name, value] : source["headers"].members())
      request.headers.add(std::string(name), std::string(value.text()));
    CO_TRY(const auto text, co_await fetch(cloud_context, std::move(request), std::move(stop)));
    co_return pick_token(text, source["format"]);
  }
  if (source["executable"])
    co_return co_await ask_program(cloud_context, std::move(account), std::move(stop));
  co_return fail("unable to parse credential source: it is none of aws1, file, url, executable");
}

}  // namespace

Task<Result<OAuth2Token>> ask_google_as_external(Pointer cloud_context, std::string json,
                                                 std::string scope, StopToken stop) {
  CO_TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  const auto text = [&](std::string_view name) { return std::string(root[name].text()); };
  const Account account{.audience = text("audience"),
                        .subject_token_type = text("subject_token_type"),
                        .impersonation_url = text("service_account_impersonation_url"),
                        .source = root["credential_source"].minified()};
  if (account.audience.empty())
    co_return fail("oauth2/google/externalaccount: Audience must be set");
  const bool impersonates = !account.impersonation_url.empty();
  std::string url = text("token_url");
  if (url.empty()) url = exchange_url_usual;
  std::multimap<std::string, std::string> form = {
      {"audience", account.audience},
      {"grant_type", std::string(exchange_grant)},
      {"requested_token_type", std::string(access_token_type)},
      {"subject_token_type", account.subject_token_type},
      {"scope", impersonates ? std::string(all_scopes) : scope}};
  const std::string client = text("client_id");
  const std::string secret = text("client_secret");
  if (const std::string project = text("workforce_pool_user_project");
      !project.empty() && client.empty()) {
    form.emplace("options", JsonObject().text("userProject", project).json());
  }
  const int64_t lifetime =
      root["service_account_impersonation"]["token_lifetime_seconds"].integer();
  CO_TRY(document.check());
  auto subject = co_await find_subject_token(cloud_context, account, stop);
  if (!subject)
    co_return std::unexpected(
        std::move(subject).error().with_context("oauth2/google/externalaccount"));
  form.emplace("subject_token", *std::move(subject));
  CloudRequest request = form_request(std::move(url), form);
  if (!client.empty() && !secret.empty())
    request.headers.add("Authorization", net::basic_authorization(client, secret));
  CO_TRY(auto token, co_await ask_for_token(cloud_context, std::move(request), stop));
  if (!impersonates) co_return token;
  co_return co_await impersonate(
      cloud_context,
      {.url = account.impersonation_url, .scope = std::move(scope), .lifetime_seconds = lifetime},
      std::move(token), std::move(stop));
}

}  // namespace alloy::cloud_tokens
