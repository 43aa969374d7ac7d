// Tests which AWS credentials are found in which environment.
#include "components/shared/aws/credentials.h"

#include <doctest/doctest.h>

#include "components/shared/aws/endpoints.h"
#include "components/shared/testing/test_cloud_context.h"
#include "net/signing.h"

namespace alloy::aws {
namespace {

using clouds::run_now;
using clouds::TestCloudContext;
using Answer = TestCloudContext::Answer;

// Returns a response of STS. The access key in it tells the tests which role was assumed.
Answer role_answer(std::string_view action, std::string_view key) {
  return {.body = fmt::format("<{0}Response><{0}Result><Credentials><AccessKeyId>{1}</AccessKeyId>"
                              "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
                              "<Expiration>2030-01-01T01:00:00Z</Expiration></Credentials>"
                              "</{0}Result></{0}Response>",
                              action, key)};
}

constexpr std::string_view json_answer =
    R"({{"AccessKeyId":"{}","SecretAccessKey":"s","Token":"t",)"
    R"("Expiration":"2030-01-01T01:00:00Z"}})";

const std::string metadata = "http://169.254.169.254/latest/";
const std::string role_folder = "meta-data/iam/security-credentials/";

// Simulates an EC2 machine that has a role.
void add_machine(TestCloudContext& around) {
  around.files["/sys/devices/virtual/dmi/id/sys_vendor"] = "Amazon EC2\n";
  around.answers["PUT " + metadata + "api/token"] = {{.body = "machine-token"}};
  around.answers["GET " + metadata + role_folder] = {{.body = "a-role\n"}};
  around.answers["GET " + metadata + role_folder + "a-role"] = {
      {.body = fmt::format(json_answer, "of-machine")}};
}

// Returns the access key of the credentials that are found, or the error.
std::string whose(const std::shared_ptr<TestCloudContext>& around, CredentialOptions options = {}) {
  if (options.region.empty()) options.region = "eu-west-1";
  around->variables.try_emplace("HOME", "/home/me");
  CredentialSource source(std::move(options), around);
  const auto found = run_now(source.get({}));
  return found ? found->access_key : found.error().message();
}

struct Case {
  std::string_view name;
  std::map<std::string, std::string> variables;
  std::string config;
  std::string credentials;
  std::string_view expected;
};

const std::string base_keys = "[base]\naws_access_key_id = base\naws_secret_access_key = s\n";
const std::string default_keys =
    "[default]\naws_access_key_id = of-file\naws_secret_access_key = s\n";
const std::map<std::string, std::string> web_identity = {
    {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}, {"AWS_ROLE_ARN", "arn:aws:iam::1:role/pod"}};

const Case cases[] = {
    {"nothing but the machine", {}, "", "", "of-machine"},
    {"keys in the environment come first",
     {{"AWS_ACCESS_KEY_ID", "of-environment"},
      {"AWS_SECRET_ACCESS_KEY", "s"},
      {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}},
     "",
     default_keys,
     "of-environment"},
    {"half a pair of keys is none", {{"AWS_ACCESS_KEY_ID", "half"}}, "", default_keys, "of-file"},
    {"a web identity comes before files", web_identity, "", default_keys, "of-web-identity"},
    {"a web identity without a role",
     {{"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}},
     "",
     "",
     "role ARN is not set"},
    {"keys of the credentials file win over those of the other",
     {},
     "[default]\naws_access_key_id=x\naws_secret_access_key=y\n",
     default_keys,
     "of-file"},
    {"a profile named by the environment", {{"AWS_PROFILE", "base"}}, "", base_keys, "base"},
    {"a profile that isn't there",
     {{"AWS_PROFILE", "gone"}},
     "",
     base_keys,
     "failed to get shared config profile, gone"},
    {"a role with the keys of another profile",
     {},
     "[default]\nrole_arn = arn:r\nsource_profile = base\n",
     base_keys,
     "of-role"},
    {"a role with the keys of its own profile",
     {},
     "[default]\nrole_arn = arn:r\nsource_profile = default\n",
     default_keys,
     "of-role"},
    {"a role for the machine",
     {},
     "[default]\nrole_arn = arn:r\ncredential_source = Ec2InstanceMetadata\n",
     "",
     "of-role"},
    {"a role for the container",
     {{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/task"}},
     "[default]\nrole_arn = arn:r\ncredential_source = EcsContainer\n",
     "",
     "of-role"},
    {"a role for the environment without keys",
     {},
     "[default]\nrole_arn = arn:r\ncredential_source = Environment\n",
     "",
     "the environment has no credentials for AWS"},
    {"a source profile that isn't there",
     {},
     "[default]\nrole_arn = arn:r\nsource_profile = gone\n",
     "",
     "failed to load assume role arn:r, of profile gone"},
    {"profiles that refer to each other",
     {},
     "[default]\nrole_arn = arn:r\nsource_profile = a\n[profile a]\nrole_arn = arn:r\n"
     "source_profile = default\n",
     "",
     "failed to load assume role arn:r, of profile default"},
    {"two sources at once",
     {},
     "[default]\nrole_arn = arn:r\nsource_profile = a\ncredential_process = p\n",
     "",
     "only one credential type may be specified per profile: source profile, credential source, "
     "credential process, web identity token"},
    {"a source without a role",
     {},
     "[default]\nsource_profile = base\n",
     base_keys,
     "credential type source_profile requires role_arn, profile default"},
    {"a web identity of a profile",
     {},
     "[default]\nrole_arn = arn:r\nweb_identity_token_file = /token\n",
     "",
     "of-web-identity"},
    {"a program that prints credentials",
     {},
     "[default]\ncredential_process = my-vault get\n",
     "",
     "of-process"},
    {"a program that fails",
     {},
     "[default]\ncredential_process = gone\n",
     "",
     "credential_process: exit status 127: not found"},
    {"a login by single sign-on",
     {},
     "[default]\nsso_session = s\nsso_account_id = 1\nsso_role_name = r\n[sso-session s]\n"
     "sso_region = eu-west-1\nsso_start_url = https://x\n",
     "",
     "of-sso"},
    {"a login of the older kind",
     {},
     "[default]\nsso_account_id = 1\nsso_role_name = r\nsso_region = eu-west-1\n"
     "sso_start_url = s\n",
     "",
     "of-sso"},
    {"a login without a role",
     {},
     "[default]\nsso_account_id = 1\nsso_region = eu-west-1\nsso_start_url = s\n",
     "",
     "the profile is configured to use SSO but is missing sso_role_name"},
    {"a task of ECS", {{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/task"}}, "", "", "of-task"},
    {"a pod of EKS",
     {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://169.254.170.23/v1/credentials"},
      {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/token"}},
     "",
     "",
     "of-pod"},
    {"credentials from a stranger",
     {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://example.com/"}},
     "",
     "",
     "invalid endpoint host, \"example.com\", only host resolving to loopback addresses, ECS or "
     "EKS are allowed"},
    {"credentials from a name that begins like a loopback address",
     {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.example/"}},
     "",
     "",
     "invalid endpoint host, \"127.example\", only host resolving to loopback addresses, ECS or "
     "EKS are allowed"},
    {"a machine that is not to be asked",
     {{"AWS_EC2_METADATA_DISABLED", "true"}},
     "",
     "",
     "the machine is not asked, as AWS_EC2_METADATA_DISABLED says"}};

std::shared_ptr<TestCloudContext> context_of(const Case& of) {
  auto around = std::make_shared<TestCloudContext>();
  add_machine(*around);
  around->variables = of.variables;
  around->files["/token"] = "jwt\n";
  if (!of.config.empty()) around->files["/home/me/.aws/config"] = of.config;
  if (!of.credentials.empty()) around->files["/home/me/.aws/credentials"] = of.credentials;
  around->files[fmt::format("/home/me/.aws/sso/cache/{}.json", net::sha1_hex("s"))] =
      R"({"accessToken":"login","expiresAt":"2030-01-01T08:00:00Z"})";
  around->outputs["my-vault get"] =
      R"({"Version":1,"AccessKeyId":"of-process","SecretAccessKey":"s","SessionToken":"t"})";
  around->answers["GET http://169.254.170.2/task"] = {
      {.body = fmt::format(json_answer, "of-task")}};
  around->answers["GET http://169.254.170.23/v1/credentials"] = {
      {.body = fmt::format(json_answer, "of-pod")}};
  around->answers["GET https://portal.sso.eu-west-1.amazonaws.com/federation/credentials"] = {
      {.body = R"({"roleCredentials":{"accessKeyId":"of-sso","secretAccessKey":"s",)"
               R"("sessionToken":"t","expiration":1893459600000}})"}};
  const bool by_token =
      of.config.contains("web_identity") || of.variables.contains("AWS_WEB_IDENTITY_TOKEN_FILE");
  around->answers["POST https://sts.eu-west-1.amazonaws.com/"] = {
      by_token ? role_answer("AssumeRoleWithWebIdentity", "of-web-identity")
               : role_answer("AssumeRole", "of-role")};
  return around;
}

}  // namespace

TEST_CASE("credentials for AWS are searched for in the order of AWS's own client") {
  for (const Case& one : cases) {
    CAPTURE(one.name);
    CHECK(whose(context_of(one)) == one.expected);
  }
}

TEST_CASE("what the arguments say comes before everything else") {
  const auto around = context_of({.variables = web_identity, .credentials = base_keys});
  CHECK(whose(around, {.access_key = "given", .secret_key = "s"}) == "given");
  CHECK(whose(around, {.profile = "base"}) == "base");
  CHECK(whose(around, {.profile = "gone"}) == "failed to get shared config profile, gone");
}

TEST_CASE("a role is assumed with what has been found") {
  const auto around = context_of({});
  CHECK(whose(around, {.access_key = "given",
                       .secret_key = "s",
                       .role_arn = "arn:aws:iam::1:role/metrics",
                       .external_id = "e"}) == "of-role");
  REQUIRE(around->asked.size() == 1);
  const clouds::CloudRequest& request = around->asked[0];
  CHECK(request.body.contains("ExternalId=e&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fmetrics"));
  CHECK(request.headers.get("Authorization").contains("Credential=given/20300101/eu-west-1/sts/"));
}

TEST_CASE("STS has another host in each partition, and where the environment says so") {
  const auto host_for = [](const std::string& region,
                           std::map<std::string, std::string> variables = {}) {
    const auto around = std::make_shared<TestCloudContext>();
    around->variables = std::move(variables);
    whose(around, {.access_key = "a", .secret_key = "s", .role_arn = "r", .region = region});
    return around->asked[0].url;
  };
  CHECK(host_for("cn-north-1") == "https://sts.cn-north-1.amazonaws.com.cn/");
  CHECK(host_for("us-gov-west-1") == "https://sts.us-gov-west-1.amazonaws.com/");
  CHECK(host_for("r", {{"AWS_ENDPOINT_URL_STS", "http://127.0.0.1:1/"}}) == "http://127.0.0.1:1/");
  CHECK(host_for("r", {{"AWS_ENDPOINT_URL", "http://local"}}) == "http://local/");
  const auto of_sign_on = [](std::string_view name) {
    return std::string(name == "AWS_ENDPOINT_URL_SSO_OIDC" ? "http://local" : "");
  };
  CHECK(service_url("oidc", "r", of_sign_on) == "http://local");
  CHECK(service_host("ec2", "cn-northwest-1") == "ec2.cn-northwest-1.amazonaws.com.cn");
}

TEST_CASE("a machine that hands out no tokens is asked without one") {
  const auto around = std::make_shared<TestCloudContext>();
  add_machine(*around);
  around->answers.erase("PUT " + metadata + "api/token");
  CHECK(whose(around) == "of-machine");
  CHECK(around->asked[0].timeout == Duration(1s));
  CHECK(around->asked[0].whom == clouds::Whom::machine);
  // The token is only requested once.
  CHECK(around->places().size() == 3);
  around->answers["PUT " + metadata + "api/token"] = {{.status = 400}};
  CHECK(whose(around) == "asking the machine for a token: 400");
  around->variables["AWS_EC2_METADATA_V1_DISABLED"] = "true";
  around->answers["PUT " + metadata + "api/token"] = {{.status = 403}};
  CHECK(whose(around) == "asking the machine for a token: 403");
}

TEST_CASE("a machine that wants a token again gets one") {
  const auto around = std::make_shared<TestCloudContext>();
  add_machine(*around);
  auto& roles = around->answers["GET " + metadata + role_folder];
  roles.insert(roles.begin(), {.status = 401});
  CHECK(whose(around) == "of-machine");
  CHECK(around->asked.back().headers.get("X-Aws-Ec2-Metadata-Token") == "machine-token");
}

TEST_CASE("only machines of AWS are asked, or what the environment names") {
  const auto around = std::make_shared<TestCloudContext>();
  CHECK(whose(around) == "no credentials for AWS were found");
  CHECK(around->asked.empty());
  around->variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:9911/";
  whose(around);
  CHECK(around->asked[0].url == "http://127.0.0.1:9911/latest/api/token");
}

TEST_CASE("credentials are renewed before they expire, and used until then") {
  const auto around = std::make_shared<TestCloudContext>();
  around->variables = {{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/task"}};
  auto& answers = around->answers["GET http://169.254.170.2/task"];
  answers = {{.body = fmt::format(json_answer, "first")}};
  CredentialSource source({}, around);
  const auto get = [&] {
    const auto found = run_now(source.get({}));
    return found ? found->access_key : found.error().message();
  };
  CHECK(get() == "first");
  answers = {{.status = 404}};
  around->advance(50min);
  CHECK(get() == "first");
  CHECK(around->asked.size() == 1);
  around->advance(7min);
  CHECK(get() == "first");
  CHECK(around->asked.size() == 2);
  around->advance(4min);
  CHECK(get() == "asking the container for credentials: 404");
}

TEST_CASE("a login that has ended is renewed for all programs") {
  const auto around = context_of(
      {.config = "[default]\nsso_session = s\nsso_account_id = 1\nsso_role_name = r\n"
                 "[sso-session s]\nsso_region = eu-west-1\nsso_start_url = https://x\n"});
  std::string& cache =
      around->files[fmt::format("/home/me/.aws/sso/cache/{}.json", net::sha1_hex("s"))];
  cache = R"({"accessToken":"old","expiresAt":"2029-12-31T00:00:00Z","refreshToken":"r1",)"
          R"("clientId":"c","clientSecret":"s","region":"eu-west-1"})";
  around->answers["POST https://oidc.eu-west-1.amazonaws.com/token"] = {
      {.body = R"({"accessToken":"new","expiresIn":3600,"refreshToken":"r2"})"}};
  CHECK(whose(around) == "of-sso");
  CHECK(around->asked.back().headers.get("x-amz-sso_bearer_token") == "new");
  CHECK(cache == R"({"accessToken":"new","clientId":"c","clientSecret":"s",)"
                 R"("expiresAt":"2030-01-01T01:00:00Z","refreshToken":"r2","region":"eu-west-1"})");
}

TEST_CASE("a profile is found among others") {
  Profiles profiles;
  profiles.add(
      "[default]\nregion = a\n; comment\n\n[ profile x ]\n"
      "aws_access_key_id=AK\nAWS_SECRET_ACCESS_KEY = S=K  # mine\ns3 =\n  region = nested\n"
      "[services y]\nregion = r\n",
      Profiles::File::config);
  const Profile* found = profiles.find("x");
  REQUIRE(found != nullptr);
  CHECK(entry(*found, "aws_access_key_id") == "AK");
  CHECK(entry(*found, "aws_secret_access_key") == "S=K");
  CHECK(entry(*found, "region").empty());
  CHECK(profiles.find("services y") == nullptr);
}

}  // namespace alloy::aws
