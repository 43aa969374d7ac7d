// Managed identities: programs on Azure get a token without a secret. The service to ask depends on
// the platform, which the environment describes
// (learn.microsoft.com/entra/identity/managed-identities-azure-resources/overview).
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/cloud_tokens/azure.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {
namespace {

using Pointer = std::shared_ptr<CloudContext>;
using Form = std::multimap<std::string, std::string>;

constexpr std::string_view machine_path = "/metadata/identity/oauth2/token";
constexpr std::string_view machine_address = "http://169.254.169.254";
constexpr std::string_view arc_address = "http://127.0.0.1:40342";
constexpr std::string_view arc_program = "/opt/azcmagent/bin/himds";
constexpr std::string_view arc_key_folder = "/var/opt/azcmagent/tokens/";
constexpr size_t arc_key_bytes_max = 4096;
constexpr Duration probe_timeout = 1s;

std::string resource_of(const AzurePlace& place) {
  std::string resource = place.scope;
  if (resource.ends_with("/.default")) resource.resize(resource.size() - 9);
  return resource;
}

CloudRequest ask_with_query(const std::string& address, std::string_view version,
                            const AzurePlace& place, std::string_view client_name,
                            const std::string& client) {
  Form query = {{"api-version", std::string(version)}, {"resource", resource_of(place)}};
  if (!client.empty()) query.emplace(client_name, client);
  return {.url = fmt::format("{}{}{}", address, address.contains('?') ? '&' : '?',
                             net::encode_query(query)),
          .whom = Whom::machine};
}

// Requests a token from the metadata service of an Azure virtual machine.
Task<Result<OAuth2Token>> ask_machine(Pointer cloud_context, AzurePlace place,
                                      AzureManagedIdentity login, Certainty certainty,
                                      StopToken stop) {
  std::string address = cloud_context->variable("AZURE_POD_IDENTITY_AUTHORITY_HOST");
  if (address.empty()) address = machine_address;
  address += machine_path;
  if (certainty == Certainty::is_to_be_tried) {
    // The service always responds in JSON. Another server wouldn't.
    const CloudRequest probe{.url = address, .whom = Whom::machine, .timeout = probe_timeout};
    const auto answer = co_await cloud_context->ask_once(probe, stop);
    if (!answer || !JsonDocument::parse(answer->body))
      co_return fail("managed identity timed out: this is no machine of Azure's",
                     ErrorKind::not_found);
  }
  CloudRequest request = ask_with_query(address, "2018-02-01", place, "client_id", login.client);
  request.headers.add("Metadata", "true");
  co_return co_await ask_for_token(std::move(cloud_context), std::move(request), std::move(stop));
}

// A machine outside Azure that Azure Arc manages. Programs prove their permissions by reading a
// file that only root and the agent's group can read.
Task<Result<OAuth2Token>> ask_arc(Pointer cloud_context, AzurePlace place,
                                  AzureManagedIdentity login, StopToken stop) {
  std::string address = cloud_context->variable("IDENTITY_ENDPOINT");
  if (address.empty()) address = fmt::format("{}{}", arc_address, machine_path);
  CloudRequest request = ask_with_query(address, "2020-06-01", place, "client_id", login.client);
  request.headers.add("Metadata", "true");
  CO_TRY(const auto challenge, co_await cloud_context->ask(request, stop));
  if (challenge.status != 401)
    co_return fail(fmt::format("expected a 401 response, received {}", challenge.status));
  constexpr std::string_view realm = "Basic realm=";
  const std::string_view wanted = challenge.headers.get("WWW-Authenticate");
  const size_t at = wanted.find(realm);
  if (at == std::string_view::npos) co_return fail("the agent of Azure Arc names no key file");
  const std::string path(trim(wanted.substr(at + realm.size()), " \""));
  const bool is_expected = path.starts_with(arc_key_folder) && path.ends_with(".key") &&
                           !path.substr(arc_key_folder.size()).contains('/');
  if (!is_expected) co_return fail("the agent of Azure Arc names a strange key file: " + path);
  CO_TRY(const auto key, co_await cloud_context->read(path));
  if (key.size() > arc_key_bytes_max) co_return fail(path + " is too large for a key");
  request.headers.add("Authorization", "Basic " + key);
  CO_TRY(const auto answer, co_await cloud_context->ask(request, std::move(stop)));
  CO_TRY(auto token, read_token(answer, cloud_context->clock()));
  if (login.client.empty()) co_return token;
  // Older agents ignore the requested identity and return that of the machine.
  CO_TRY(const auto document, JsonDocument::parse(answer.body));
  if (!net::equals_ignoring_case(document.root()["client_id"].text(), login.client))
    co_return fail("the agent of Azure Arc gave the token of another identity");
  co_return token;
}

// Creates the token request for Azure App Service, Functions and Container Apps.
CloudRequest ask_app_service(const CloudContext& cloud_context, const AzurePlace& place,
                             const AzureManagedIdentity& login) {
  CloudRequest request = ask_with_query(cloud_context.variable("IDENTITY_ENDPOINT"), "2019-08-01",
                                        place, "client_id", login.client);
  request.headers.add("X-IDENTITY-HEADER", cloud_context.variable("IDENTITY_HEADER"));
  return request;
}

CloudRequest ask_machine_learning(const CloudContext& cloud_context, const AzurePlace& place,
                                  const AzureManagedIdentity& login) {
  const std::string client =
      login.client.empty() ? cloud_context.variable("DEFAULT_IDENTITY_CLIENT_ID") : login.client;
  CloudRequest request = ask_with_query(cloud_context.variable("MSI_ENDPOINT"), "2017-09-01", place,
                                        "clientid", client);
  request.headers.add("secret", cloud_context.variable("MSI_SECRET"));
  return request;
}

CloudRequest ask_cloud_shell(const CloudContext& cloud_context, const AzurePlace& place) {
  CloudRequest request =
      form_request(cloud_context.variable("MSI_ENDPOINT"), {{"resource", resource_of(place)}});
  request.headers.add("Metadata", "true");
  request.whom = Whom::machine;
  return request;
}

}  // namespace

Task<Result<OAuth2Token>> ask_azure_identity(Pointer cloud_context, AzurePlace place,
                                             AzureManagedIdentity login, Certainty certainty,
                                             StopToken stop) {
  const auto has = [&](const char* name) { return !cloud_context->variable(name).empty(); };
  if (has("IDENTITY_ENDPOINT") && has("IDENTITY_HEADER")) {
    if (has("IDENTITY_SERVER_THUMBPRINT"))
      co_return fail("managed identities of Service Fabric are not supported",
                     ErrorKind::not_found);
    co_return co_await ask_for_token(cloud_context, ask_app_service(*cloud_context, place, login),
                                     std::move(stop));
  }
  if (has("MSI_ENDPOINT") && has("MSI_SECRET"))
    co_return co_await ask_for_token(
        cloud_context, ask_machine_learning(*cloud_context, place, login), std::move(stop));
  if (has("MSI_ENDPOINT")) {
    if (!login.client.empty())
      co_return fail("Cloud Shell doesn't support user-assigned managed identities");
    co_return co_await ask_for_token(cloud_context, ask_cloud_shell(*cloud_context, place),
                                     std::move(stop));
  }
  const bool is_arc = (has("IDENTITY_ENDPOINT") && has("IMDS_ENDPOINT")) ||
                      co_await cloud_context->exists(std::string(arc_program));
  if (is_arc)
    co_return co_await ask_arc(std::move(cloud_context), std::move(place), std::move(login),
                               std::move(stop));
  co_return co_await ask_machine(std::move(cloud_context), std::move(place), std::move(login),
                                 certainty, std::move(stop));
}

}  // namespace alloy::cloud_tokens
