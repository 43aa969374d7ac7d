#include "components/prometheus/remote_write/azure_token.h"

#include <algorithm>

namespace alloy::prometheus::remote_write {

namespace {

struct Cloud {
  std::string_view name;
  std::string_view authority;
  std::string_view scope;
};

constexpr Cloud clouds[] = {
    {"AzurePublic", "https://login.microsoftonline.com/", "https://monitor.azure.com//.default"},
    {"AzureChina", "https://login.chinacloudapi.cn/", "https://monitor.azure.cn//.default"},
    {"AzureGovernment", "https://login.microsoftonline.us/", "https://monitor.azure.us//.default"},
};
constexpr std::string_view token_file_usual = "/var/run/secrets/azure/tokens/azure-identity-token";

}  // namespace

namespace {

cloud_tokens::AzureLogin login_of(const AzureAdArguments& a) {
  using namespace cloud_tokens;
  if (a.managed_identity) return AzureManagedIdentity{a.managed_identity->client_id};
  if (a.workload_identity) {
    const auto& identity = *a.workload_identity;
    const std::string& file = identity.token_file_path;
    return AzureWorkload{.tenant = identity.tenant_id,
                         .client = identity.client_id,
                         .token_file = file.empty() ? std::string(token_file_usual) : file};
  }
  if (a.oauth)
    return AzureSecret{.tenant = a.oauth->tenant_id,
                       .client = a.oauth->client_id,
                       .secret = a.oauth->client_secret.value};
  return AzureDefault{a.sdk ? a.sdk->tenant_id : std::string()};
}

}  // namespace

Result<std::shared_ptr<cloud_tokens::TokenSource>> make_azure_tokens(
    const AzureAdArguments& arguments, std::shared_ptr<clouds::CloudContext> cloud_context) {
  const auto* const cloud = std::ranges::find(clouds, arguments.cloud, &Cloud::name);
  if (cloud == std::end(clouds)) {
    return fail("cloud is not set, or is not one of AzurePublic, AzureChina, AzureGovernment");
  }
  // A cloud other than AzurePublic also fixes the authority (the login server).
  const bool is_usual = cloud == std::begin(clouds);
  cloud_tokens::AzurePlace place{
      .authority =
          is_usual ? cloud_tokens::azure_authority(*cloud_context) : std::string(cloud->authority),
      .scope = arguments.scope.empty() ? std::string(cloud->scope) : arguments.scope};
  return cloud_tokens::azure_tokens(std::move(cloud_context), std::move(place),
                                    login_of(arguments));
}

}  // namespace alloy::prometheus::remote_write
