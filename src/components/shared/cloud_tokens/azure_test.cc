// Tests which service is asked for a token in which Azure environment.
#include "components/shared/cloud_tokens/azure.h"

#include <doctest/doctest.h>

#include "components/shared/testing/test_cloud_context.h"
#include "net/testing/test_key_pair.h"
#include "net/url.h"
#include "text/base64.h"

namespace alloy::cloud_tokens {
namespace {

using clouds::run_now;
using clouds::TestCloudContext;

const AzurePlace place{.scope = "https://monitor.azure.com/.default"};
const std::string machine = "http://169.254.169.254/metadata/identity/oauth2/token";
const std::string authority = "https://login.microsoftonline.com/t/oauth2/v2.0/token";

std::string token(std::string_view name, std::string_view more = R"("expires_in":"3599")") {
  return fmt::format(R"({{"access_token":"{}","token_type":"Bearer",{}}})", name, more);
}

std::string whose(const std::shared_ptr<TestCloudContext>& around, AzureLogin login) {
  const auto tokens = azure_tokens(around, place, std::move(login));
  const auto found = run_now(TokenSource::get(tokens, {}));
  return found ? found->authorization : found.error().message();
}

struct AzureCase {
  std::string_view name;
  std::map<std::string, std::string> variables;
  std::string_view expected;
  std::string_view asked;  // The URL of the last request.
};

const std::map<std::string, std::string> app_service = {
    {"IDENTITY_ENDPOINT", "http://127.0.0.1:8082/msi/token"}, {"IDENTITY_HEADER", "h1"}};

const AzureCase azure_cases[] = {
    {"a secret",
     {{"AZURE_TENANT_ID", "t"},
      {"AZURE_CLIENT_ID", "c"},
      {"AZURE_CLIENT_SECRET", "s"},
      {"AZURE_FEDERATED_TOKEN_FILE", "/jwt"}},
     "Bearer of-authority",
     authority},
    {"a certificate",
     {{"AZURE_TENANT_ID", "t"},
      {"AZURE_CLIENT_ID", "c"},
      {"AZURE_CLIENT_CERTIFICATE_PATH", "/pair.pem"}},
     "Bearer of-authority",
     authority},
    {"a workload's token",
     {{"AZURE_TENANT_ID", "t"}, {"AZURE_CLIENT_ID", "c"}, {"AZURE_FEDERATED_TOKEN_FILE", "/jwt"}},
     "Bearer of-authority",
     authority},
    {"a virtual machine",
     {},
     "Bearer of-machine",
     "http://169.254.169.254/metadata/identity/oauth2/token?api-version=2018-02-01&"
     "resource=https%3A%2F%2Fmonitor.azure.com"},
    {"one of several identities of a machine",
     {{"AZURE_CLIENT_ID", "c"}},
     "Bearer of-machine",
     "http://169.254.169.254/metadata/identity/oauth2/token?api-version=2018-02-01&client_id=c&"
     "resource=https%3A%2F%2Fmonitor.azure.com"},
    {"App Service, Functions, Container Apps", app_service, "Bearer of-app-service",
     "http://127.0.0.1:8082/msi/token?api-version=2019-08-01&"
     "resource=https%3A%2F%2Fmonitor.azure.com"},
    {"Machine Learning",
     {{"MSI_ENDPOINT", "http://127.0.0.1:1/ml"},
      {"MSI_SECRET", "s"},
      {"DEFAULT_IDENTITY_CLIENT_ID", "d"}},
     "Bearer of-ml",
     "http://127.0.0.1:1/ml?api-version=2017-09-01&clientid=d&"
     "resource=https%3A%2F%2Fmonitor.azure.com"},
    {"Cloud Shell",
     {{"MSI_ENDPOINT", "http://127.0.0.1:1/shell"}},
     "Bearer of-shell",
     "http://127.0.0.1:1/shell"},
    {"Azure Arc",
     {{"IDENTITY_ENDPOINT", "http://127.0.0.1:40342/metadata/identity/oauth2/token"},
      {"IMDS_ENDPOINT", "http://127.0.0.1:40342"}},
     "Bearer of-arc",
     "http://127.0.0.1:40342/metadata/identity/oauth2/token?api-version=2020-06-01&"
     "resource=https%3A%2F%2Fmonitor.azure.com"}};

std::shared_ptr<TestCloudContext> context_of(std::map<std::string, std::string> variables) {
  auto around = std::make_shared<TestCloudContext>();
  around->variables = std::move(variables);
  around->files["/jwt"] = "jwt\n";
  around->files["/pair.pem"] =
      std::string(net::test_key_pem) + std::string(net::test_certificate_pem);
  around->files["/var/opt/azcmagent/tokens/k.key"] = "secret";
  around->answers["POST " + authority] = {{.body = token("of-authority")}};
  around->answers["GET " + machine] = {{.status = 400, .body = R"({"error":"invalid_request"})"},
                                       {.body = token("of-machine")}};
  around->answers["GET http://127.0.0.1:8082/msi/token"] = {
      {.body = token("of-app-service", R"("expires_on":"1893459600")")}};
  around->answers["GET http://127.0.0.1:1/ml"] = {{.body = token("of-ml")}};
  around->answers["POST http://127.0.0.1:1/shell"] = {{.body = token("of-shell")}};
  around->answers["GET http://127.0.0.1:40342/metadata/identity/oauth2/token"] = {
      {.status = 401,
       .headers = {{"WWW-Authenticate", "Basic realm=/var/opt/azcmagent/tokens/k.key"}}},
      {.body = token("of-arc")}};
  return around;
}

}  // namespace

TEST_CASE("tokens of Azure come from whom Azure's own clients ask") {
  for (const AzureCase& one : azure_cases) {
    CAPTURE(one.name);
    const auto around = context_of(one.variables);
    CHECK(whose(around, AzureDefault()) == one.expected);
    CHECK(around->asked.back().url == one.asked);
  }
}

TEST_CASE("each place of Azure's wants its own proof") {
  const auto asked = [](std::map<std::string, std::string> variables) {
    const auto around = context_of(std::move(variables));
    whose(around, AzureManagedIdentity());
    return around->asked.back();
  };
  CHECK(asked(app_service).headers.get("X-IDENTITY-HEADER") == "h1");
  CHECK(asked({}).headers.get("Metadata") == "true");
  CHECK(asked({}).whom == Whom::machine);
  CHECK(asked({{"IDENTITY_ENDPOINT", "http://127.0.0.1:40342/metadata/identity/oauth2/token"},
               {"IMDS_ENDPOINT", "x"}})
            .headers.get("Authorization") == "Basic secret");
}

TEST_CASE("an application proves who it is by a secret, a token or its certificate") {
  const auto around = context_of({{"AZURE_TENANT_ID", "t"},
                                  {"AZURE_CLIENT_ID", "c"},
                                  {"AZURE_CLIENT_CERTIFICATE_PATH", "/pair.pem"}});
  whose(around, AzureSecret{.tenant = "t", .client = "c", .secret = "s"});
  CHECK(around->asked.back().body ==
        "client_id=c&client_secret=s&grant_type=client_credentials&"
        "scope=https%3A%2F%2Fmonitor.azure.com%2F.default");
  whose(around, AzureWorkload{.tenant = "t", .client = "c", .token_file = "/jwt"});
  CHECK(around->asked.back().body.contains("client_assertion=jwt&"));
  CHECK(whose(around, AzureWorkload{.tenant = "t", .client = "c", .token_file = "/none"}) ==
        "/none: no such file");
  whose(around, AzureDefault());
  std::string assertion;
  for (const auto& [name, value] : net::parse_query(around->asked.back().body))
    if (name == "client_assertion") assertion = value;
  std::string header = assertion.substr(0, assertion.find('.'));
  while (header.size() % 4 != 0) header += '=';
  CHECK(decode_base64(header, Base64Alphabet::url).value_or("") ==
        fmt::format(R"({{"alg":"PS256","typ":"JWT","x5t#S256":"{}"}})",
                    net::test_certificate_digest));
}

TEST_CASE("what people have logged in with comes last, and stays") {
  const auto around = std::make_shared<TestCloudContext>();
  const std::string line =
      "az account get-access-token -o json --resource https://monitor.azure.com";
  around->outputs[line] = R"({"accessToken":"of-person","expires_on":1893459600})";
  const auto tokens = azure_tokens(around, place, AzureDefault());
  const auto get = [&] {
    const auto found = run_now(TokenSource::get(tokens, {}));
    return found ? found->authorization : found.error().message();
  };
  CHECK(get() == "Bearer of-person");
  CHECK(around->asked.size() == 1);  // The one request probes for Azure's metadata service.
  CHECK(around->asked[0].timeout == Duration(1s));
  around->advance(2h);
  CHECK(get() == "Bearer of-person");
  CHECK(around->asked.size() == 1);
  around->outputs.clear();
  around->variables["AZURE_TOKEN_CREDENTIALS"] = "prod";
  CHECK(whose(around, AzureDefault()) ==
        "DefaultAzureCredential: failed to acquire a token; EnvironmentCredential: missing "
        "environment variable AZURE_TENANT_ID; WorkloadIdentityCredential: no client ID, tenant ID "
        "or token file specified. Check pod configuration or set them in the environment; "
        "ManagedIdentityCredential: managed identity timed out: this is no machine of Azure's");
}

TEST_CASE("a login that is refused ends the search: another one would be somebody else") {
  const auto around = context_of(
      {{"AZURE_TENANT_ID", "t"}, {"AZURE_CLIENT_ID", "c"}, {"AZURE_CLIENT_SECRET", "s"}});
  around->answers["POST " + authority] = {
      {.status = 401, .body = R"({"error":"invalid_client","error_description":"no"})"}};
  CHECK(whose(around, AzureDefault()) ==
        "DefaultAzureCredential: failed to acquire a token; EnvironmentCredential: oauth2: "
        "\"invalid_client\" \"no\"");
  CHECK(around->asked.size() == 1);
}

TEST_CASE("a token is renewed before it expires, and used until then") {
  const auto around = context_of(app_service);
  const auto tokens = azure_tokens(around, place, AzureManagedIdentity());
  auto& answers = around->answers["GET http://127.0.0.1:8082/msi/token"];
  const auto get = [&] { return run_now(TokenSource::get(tokens, {})).has_value(); };
  CHECK(get());
  answers = {{.status = 403}};
  around->advance(56min);
  CHECK(get());
  CHECK(around->asked.size() == 1);
  around->advance(2min);
  CHECK(get());
  CHECK(around->asked.size() == 2);
  around->advance(2min);
  CHECK_FALSE(get());
}

}  // namespace alloy::cloud_tokens
