#include "components/shared/cloud_tokens/azure_default.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "base/time/time_text.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "net/signing.h"
#include "net/tls/key_pair.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {
namespace {

constexpr Duration tool_timeout = 10s;
constexpr int64_t assertion_seconds = 600;

std::unexpected<Error> not_here(std::string why) {
  return fail(std::move(why), ErrorKind::not_found);
}

// Creates a JWT that identifies the client, signed with the key of its certificate
// (learn.microsoft.com/entra/identity-platform/certificate-credentials).
Result<std::string> make_assertion(const net::KeyPair& pair, const std::string& client,
                                   const std::string& audience, bool sends_chain, WallTime now) {
  JsonObject header;
  header.text("alg", "PS256").text("typ", "JWT");
  header.text("x5t#S256", encode_base64_url(net::sha256(pair.certificates.front())));
  if (sends_chain) {
    JsonList chain;
    for (const std::string& certificate : pair.certificates)
      chain.text(encode_base64(certificate, Base64Alphabet::standard));
    header.list("x5c", chain);
  }
  const int64_t seconds = to_unix_milliseconds(now) / 1000;
  JsonObject claims;
  claims.text("aud", audience).text("iss", client).text("sub", client).text("jti", random_uuid());
  claims.number("nbf", seconds).number("exp", seconds + assertion_seconds);
  return sign_jwt(header.json(), claims.json(), pair.key_pem, JwtAlgorithm::ps256);
}

}  // namespace

const AzureDefaultChain::Way AzureDefaultChain::ways[] = {
    {"EnvironmentCredential", false, &AzureDefaultChain::ask_as_environment_says},
    {"WorkloadIdentityCredential", false, &AzureDefaultChain::ask_as_workload},
    {"ManagedIdentityCredential", false, &AzureDefaultChain::ask_as_machine},
    {"AzureCLICredential", true, &AzureDefaultChain::ask_command_line},
    {"AzureDeveloperCLICredential", true, &AzureDefaultChain::ask_developer_command_line}};

// AZURE_TOKEN_CREDENTIALS selects one credential by name, the command-line tools ("dev"), or all
// other credentials ("prod").
bool AzureDefaultChain::is_wanted(const Way& way) const {
  const std::string wanted = cloud_context_->variable("AZURE_TOKEN_CREDENTIALS");
  if (wanted.empty()) return true;
  if (net::equals_ignoring_case(wanted, "dev")) return way.is_for_people;
  if (net::equals_ignoring_case(wanted, "prod")) return !way.is_for_people;
  return net::equals_ignoring_case(wanted, way.name);
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask(std::shared_ptr<AzureDefaultChain> self,
                                                 StopToken stop) {
  const int chosen = self->chosen_;
  if (chosen >= 0) co_return co_await ((*self).*(ways[chosen].ask))(std::move(stop));
  std::string problems;
  for (size_t i = 0; i < std::size(ways); ++i) {
    if (!self->is_wanted(ways[i])) continue;
    auto token = co_await ((*self).*(ways[i].ask))(stop);
    if (token) self->chosen_ = static_cast<int>(i);
    if (token) co_return token;
    problems += fmt::format("; {}: {}", ways[i].name, token.error().message());
    if (token.error().kind() != ErrorKind::not_found) break;
  }
  co_return fail("DefaultAzureCredential: failed to acquire a token" + problems);
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_as_environment_says(StopToken stop) {
  const auto variable = [this](const char* name) { return cloud_context_->variable(name); };
  const std::string tenant = variable("AZURE_TENANT_ID");
  const std::string client = variable("AZURE_CLIENT_ID");
  if (tenant.empty()) co_return not_here("missing environment variable AZURE_TENANT_ID");
  if (client.empty()) co_return not_here("missing environment variable AZURE_CLIENT_ID");
  if (const std::string secret = variable("AZURE_CLIENT_SECRET"); !secret.empty())
    co_return co_await ask_azure(cloud_context_, place_, AzureSecret{tenant, client, secret}, stop);
  if (const std::string path = variable("AZURE_CLIENT_CERTIFICATE_PATH"); !path.empty())
    co_return co_await ask_with_certificate(path, std::move(stop));
  const std::string user = variable("AZURE_USERNAME");
  const std::string password = variable("AZURE_PASSWORD");
  if (user.empty() || password.empty())
    co_return not_here(
        "incomplete environment variable configuration. Only AZURE_TENANT_ID and AZURE_CLIENT_ID "
        "are set");
  CloudRequest request = ask_authority(place_, tenant,
                                       {{"grant_type", "password"},
                                        {"client_id", client},
                                        {"username", user},
                                        {"password", password}});
  co_return co_await ask_for_token(cloud_context_, std::move(request), std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_with_certificate(std::string path,
                                                                  StopToken stop) {
  const auto variable = [this](const char* name) { return cloud_context_->variable(name); };
  const auto file = co_await cloud_context_->read(path);
  if (!file) co_return fail("failed to read certificate file: " + file.error().message());
  const auto pair = net::read_key_pair(*file, variable("AZURE_CLIENT_CERTIFICATE_PASSWORD"));
  if (!pair)
    co_return fail(
        fmt::format("failed to load certificate from {}: {}", path, pair.error().message()));
  const std::string client = variable("AZURE_CLIENT_ID");
  const std::string sends_chain = variable("AZURE_CLIENT_SEND_CERTIFICATE_CHAIN");
  CloudRequest request = ask_authority(place_, variable("AZURE_TENANT_ID"), {});
  CO_TRY(auto assertion,
         make_assertion(*pair, client, request.url, sends_chain == "1" || sends_chain == "true",
                        cloud_context_->clock().wall()));
  auto form = assertion_form(client, std::move(assertion));
  request = ask_authority(place_, variable("AZURE_TENANT_ID"), std::move(form));
  co_return co_await ask_for_token(cloud_context_, std::move(request), std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_as_workload(StopToken stop) {
  const AzureWorkload login{
      .tenant = tenant_.empty() ? cloud_context_->variable("AZURE_TENANT_ID") : tenant_,
      .client = cloud_context_->variable("AZURE_CLIENT_ID"),
      .token_file = cloud_context_->variable("AZURE_FEDERATED_TOKEN_FILE")};
  if (login.tenant.empty() || login.client.empty() || login.token_file.empty())
    co_return not_here(
        "no client ID, tenant ID or token file specified. Check pod configuration or set them in "
        "the environment");
  co_return co_await ask_azure(cloud_context_, place_, login, std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_as_machine(StopToken stop) {
  return ask_azure_identity(cloud_context_, place_,
                            {.client = cloud_context_->variable("AZURE_CLIENT_ID")},
                            Certainty::is_to_be_tried, std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_command_line(StopToken stop) {
  std::string resource = place_.scope;
  if (resource.ends_with("/.default")) resource.resize(resource.size() - 9);
  return run_tool("az account get-access-token -o json --resource " + resource +
                      (tenant_.empty() ? "" : " --tenant " + tenant_),
                  std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::ask_developer_command_line(StopToken stop) {
  return run_tool("azd auth token -o json --scope " + place_.scope +
                      (tenant_.empty() ? "" : " --tenant-id " + tenant_),
                  std::move(stop));
}

Task<Result<OAuth2Token>> AzureDefaultChain::run_tool(std::string line, StopToken stop) {
  const bool is_safe = std::ranges::all_of(line, [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view(" -.:/_").contains(static_cast<char>(c));
  });
  if (!is_safe) co_return not_here("a scope or tenant with characters that no tool takes");
  const auto output =
      co_await cloud_context_->run({.line = std::move(line), .timeout = tool_timeout}, stop);
  if (!output) co_return not_here(output.error().message());
  CO_TRY(const auto document, JsonDocument::parse(*output));
  // The tools `az` and `azd` use different names for the same JSON members.
  const JsonNode root = document.root();
  const JsonNode text = root["accessToken"] ? root["accessToken"] : root["token"];
  OAuth2Token token{.authorization = "Bearer " + std::string(text.text())};
  const int64_t seconds = root["expires_on"].integer();
  auto expires = seconds > 0 ? std::optional(WallTime{std::chrono::seconds(seconds)})
                             : parse_rfc3339(root["expiresOn"].text());
  CO_TRY(document.check());
  const auto& clock = cloud_context_->clock();
  // A token without a valid expiry time is requested again soon.
  token.expires = clock.steady() + (expires ? *expires - clock.wall() : Duration(5min));
  co_return token;
}

}  // namespace alloy::cloud_tokens
