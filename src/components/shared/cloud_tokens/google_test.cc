// Tests which service is asked for a token with which Google credentials.
#include "components/shared/cloud_tokens/google.h"

#include <doctest/doctest.h>

#include "base/text.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "components/shared/testing/test_cloud_context.h"
#include "net/testing/test_key_pair.h"
#include "net/url.h"

namespace alloy::cloud_tokens {
namespace {

using clouds::run_now;
using clouds::TestCloudContext;

constexpr std::string_view scope = "https://www.googleapis.com/auth/x";
const std::string exchange = "POST https://sts.googleapis.com/v1/token";
const std::string impersonation =
    "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/a@p:generateAccessToken";

std::string whose(const std::shared_ptr<TestCloudContext>& around, const std::string& file = "") {
  around->variables.try_emplace("HOME", "/home/me");
  const auto found = run_now(TokenSource::get(google_tokens(around, file, std::string(scope)), {}));
  return found ? found->authorization : found.error().message();
}

std::string form_value(const std::string& body, std::string_view wanted) {
  for (const auto& [name, value] : net::parse_query(body))
    if (name == wanted) return value;
  return "";
}

std::string service_account() {
  std::string key;
  append_json_string(key, net::test_key_pem);
  return fmt::format(R"({{"type":"service_account","client_email":"a@p","private_key":{}}})", key);
}

std::string external_account(std::string_view source, std::string_view more = "") {
  return fmt::format(R"({{"type":"external_account","audience":"//iam/p","subject_token_type":)"
                     R"("urn:ietf:params:oauth:token-type:jwt","credential_source":{}{}}})",
                     source, more);
}

struct GoogleCase {
  std::string_view name;
  std::string credentials;
  std::string_view expected;
  std::string_view subject = "";  // The other issuer's token, if one is exchanged.
};

const std::string by_impersonation =
    fmt::format(R"(,"service_account_impersonation_url":"{}")", impersonation);

const GoogleCase google_cases[] = {
    {"a service account's key", service_account(), "Bearer of-google"},
    {"a person's login", R"({"type":"authorized_user","refresh_token":"r"})", "Bearer of-google"},
    {"another issuer's token in a file", external_account(R"({"file":"/jwt"})"), "Bearer exchanged",
     "jwt"},
    {"another issuer's token in a member of a file",
     external_account(
         R"({"file":"/json","format":{"type":"json","subject_token_field_name":"t"}})"),
     "Bearer exchanged", "from-json"},
    {"another issuer's token by HTTP",
     external_account(R"({"url":"http://127.0.0.1:1/jwt","headers":{"Metadata":"true"}})"),
     "Bearer exchanged", "by-http"},
    {"a program", external_account(R"({"executable":{"command":"get-jwt"}})"), "Bearer exchanged",
     "of-program"},
    {"a service account that another issuer's token may speak for",
     external_account(R"({"file":"/jwt"})", by_impersonation), "Bearer impersonated", "jwt"},
    {"a service account that another one may speak for",
     fmt::format(R"({{"type":"impersonated_service_account","source_credentials":{}{}}})",
                 service_account(), by_impersonation),
     "Bearer impersonated"},
    {"a person of another organisation",
     R"({"type":"external_account_authorized_user","refresh_token":"r","client_id":"c",)"
     R"("client_secret":"s","token_url":"https://sts.googleapis.com/v1/oauthtoken"})",
     "Bearer of-person"},
    {"no type", "{}", "/credentials: missing 'type' field in credentials"},
    {"an unknown type", R"({"type":"x"})", "/credentials: unknown credential type: \"x\""},
    {"an unknown source", external_account("{}"),
     "/credentials: oauth2/google/externalaccount: unable to parse credential source: it is none "
     "of aws1, file, url, executable"}};

std::shared_ptr<TestCloudContext> context_with(const std::string& credentials) {
  auto around = std::make_shared<TestCloudContext>();
  around->variables["GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES"] = "1";
  around->files = {
      {"/credentials", credentials}, {"/jwt", "jwt\n"}, {"/json", R"({"t":"from-json"})"}};
  around->outputs["get-jwt"] =
      R"({"version":1,"success":true,"token_type":"urn:ietf:params:oauth:token-type:jwt",)"
      R"("id_token":"of-program"})";
  const auto token = [](std::string_view name) {
    return std::vector<TestCloudContext::Answer>{
        {.body = fmt::format(R"({{"access_token":"{}","expires_in":3599}})", name)}};
  };
  around->answers = {{"POST https://oauth2.googleapis.com/token", token("of-google")},
                     {"POST https://sts.googleapis.com/v1/oauthtoken", token("of-person")},
                     {exchange, token("exchanged")},
                     {"GET http://127.0.0.1:1/jwt", {{.body = "by-http"}}},
                     {"POST " + impersonation,
                      {{.body = R"({"accessToken":"impersonated",)"
                                R"("expireTime":"2030-01-01T01:00:00Z"})"}}}};
  return around;
}

}  // namespace

TEST_CASE("tokens of Google come from whom the credentials name") {
  for (const GoogleCase& one : google_cases) {
    CAPTURE(one.name);
    const auto around = context_with(one.credentials);
    CHECK(whose(around, "/credentials") == one.expected);
    if (one.subject.empty()) continue;
    const auto exchanged = std::ranges::find_if(around->asked, [](const CloudRequest& request) {
      return "POST " + request.url == exchange;
    });
    REQUIRE(exchanged != around->asked.end());
    CHECK(form_value(exchanged->body, "subject_token") == one.subject);
    CHECK(form_value(exchanged->body, "audience") == "//iam/p");
  }
}

TEST_CASE("several scopes are spelt as each service of Google wants them") {
  const auto ask = [](const std::shared_ptr<TestCloudContext>& around, const std::string& file) {
    const auto found = run_now(ask_google(around, file, "a b", {}));
    return found ? found->authorization : found.error().message();
  };
  auto around = context_with("");
  around->answers
      ["GET http://169.254.169.254/computeMetadata/v1/instance/service-accounts/default/"
       "token"] = {{.body = R"({"access_token":"of-machine","expires_in":300})"}};
  CHECK(ask(around, "") == "Bearer of-machine");
  CHECK(around->asked.back().url.ends_with("?scopes=a%2Cb"));
  around = context_with(external_account(R"({"file":"/jwt"})", by_impersonation));
  CHECK(ask(around, "/credentials") == "Bearer impersonated");
  CHECK(around->asked.back().body.ends_with(R"("scope":["a","b"]})"));
}

TEST_CASE("credentials of Google are searched for in the order of Google's own clients") {
  const auto around = context_with(R"({"type":"authorized_user"})");
  around->answers
      ["GET http://169.254.169.254/computeMetadata/v1/instance/service-accounts/default/"
       "token"] = {{.body = R"({"access_token":"of-machine","expires_in":300})"}};
  CHECK(whose(around) == "Bearer of-machine");
  CHECK(around->asked.back().headers.get("Metadata-Flavor") == "Google");
  CHECK(around->asked.back().url.ends_with("?scopes=https%3A%2F%2Fwww.googleapis.com%2Fauth%2Fx"));
  around->files["/home/me/.config/gcloud/application_default_credentials.json"] =
      R"({"type":"authorized_user","refresh_token":"usual"})";
  CHECK(whose(around) == "Bearer of-google");
  CHECK(form_value(around->asked.back().body, "refresh_token") == "usual");
  around->variables["GOOGLE_APPLICATION_CREDENTIALS"] = "/credentials";
  CHECK(whose(around) == "Bearer of-google");
  CHECK(form_value(around->asked.back().body, "refresh_token").empty());
  around->variables["GOOGLE_APPLICATION_CREDENTIALS"] = "/none";
  CHECK(whose(around) == "/none: no such file");
}

TEST_CASE("an identity of AWS is proved by a question that only it can sign") {
  const std::string metadata = "http://169.254.169.254/latest/";
  const auto around = context_with(external_account(fmt::format(
      R"({{"environment_id":"aws1","region_url":"{0}zone","url":"{0}creds",)"
      R"("imdsv2_session_token_url":"{0}api/token","regional_cred_verification_url":)"
      R"("https://sts.{{region}}.amazonaws.com?Action=GetCallerIdentity&Version=2011-06-15"}})",
      metadata)));
  around->answers["PUT " + metadata + "api/token"] = {{.body = "session"}};
  around->answers["GET " + metadata + "zone"] = {{.body = "eu-west-1b"}};
  around->answers["GET " + metadata + "creds"] = {{.body = "role"}};
  around->answers["GET " + metadata + "creds/role"] = {
      {.body = R"({"AccessKeyId":"AK","SecretAccessKey":"s","Token":"t"})"}};
  CHECK(whose(around, "/credentials") == "Bearer exchanged");
  const std::string proof =
      *net::unescape_query(form_value(around->asked.back().body, "subject_token"));
  CHECK(proof.starts_with(
      R"({"url":"https://sts.eu-west-1.amazonaws.com?Action=GetCallerIdentity&Version=2011-06-15",)"
      R"("method":"POST","headers":[{"key":"X-Amz-Date","value":"20300101T000000Z"},)"));
  CHECK(
      proof.contains("Credential=AK/20300101/eu-west-1/sts/aws4_request, "
                     "SignedHeaders=host;x-amz-date;x-amz-security-token;"
                     "x-goog-cloud-target-resource"));
  CHECK(proof.contains(R"({"key":"Host","value":"sts.eu-west-1.amazonaws.com"})"));
  CHECK(around->asked[1].headers.get("X-aws-ec2-metadata-token") == "session");
}

TEST_CASE("a program runs only if that is allowed, and not while its last answer does") {
  const auto around = context_with(external_account(
      R"({"executable":{"command":"get-jwt","output_file":"/kept"}})", by_impersonation));
  CHECK(whose(around, "/credentials") == "Bearer impersonated");
  REQUIRE(around->commands.size() == 1);
  CHECK(around->commands[0].variables.at("GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL") == "a@p");
  CHECK(around->commands[0].variables.at("GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE") == "//iam/p");
  around->files["/kept"] = around->outputs["get-jwt"];
  CHECK(whose(around, "/credentials") == "Bearer impersonated");
  CHECK(around->commands.size() == 1);
  around->variables.erase("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES");
  CHECK(whose(around, "/credentials").contains("executables need to be explicitly allowed"));
}

TEST_CASE("an assertion for Google needs the account's key") {
  CHECK(sign_jwt("{}", "{}", "x").error().message() == "the private key can't be read");
}

}  // namespace alloy::cloud_tokens
