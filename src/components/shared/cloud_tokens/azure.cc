#include "components/shared/cloud_tokens/azure.h"

#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/cloud_tokens/azure_default.h"
#include "net/url.h"
#include "services/identity.h"

namespace alloy::cloud_tokens {
namespace {

using Pointer = std::shared_ptr<CloudContext>;

Task<Result<OAuth2Token>> ask_azure(Pointer cloud_context, AzurePlace place,
                                    AzureManagedIdentity login, StopToken stop) {
  return ask_azure_identity(std::move(cloud_context), std::move(place), std::move(login),
                            Certainty::is_certain, std::move(stop));
}

}  // namespace

CloudRequest ask_authority(const AzurePlace& place, const std::string& tenant,
                           std::multimap<std::string, std::string> form) {
  form.emplace("scope", place.scope);
  return form_request(
      fmt::format("{}{}/oauth2/v2.0/token", place.authority, net::escape_path_segment(tenant)),
      form);
}

std::multimap<std::string, std::string> assertion_form(const std::string& client,
                                                       std::string assertion) {
  return {{"grant_type", "client_credentials"},
          {"client_id", client},
          {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
          {"client_assertion", std::move(assertion)}};
}

Task<Result<OAuth2Token>> ask_azure(Pointer cloud_context, AzurePlace place, AzureSecret login,
                                    StopToken stop) {
  CloudRequest request = ask_authority(place, login.tenant,
                                       {{"grant_type", "client_credentials"},
                                        {"client_id", login.client},
                                        {"client_secret", login.secret}});
  return ask_for_token(std::move(cloud_context), std::move(request), std::move(stop));
}

Task<Result<OAuth2Token>> ask_azure(Pointer cloud_context, AzurePlace place, AzureWorkload login,
                                    StopToken stop) {
  auto token = co_await cloud_context->read(login.token_file);
  // The error isn't not_found, so no other credential is tried.
  if (!token) co_return fail(token.error().message());
  co_return co_await ask_for_token(
      cloud_context,
      ask_authority(place, login.tenant, assertion_form(login.client, std::string(trim(*token)))),
      std::move(stop));
}

namespace {

// Creates the function that requests a token, for each kind of login.
struct MakeFetch {
  Pointer cloud_context;
  AzurePlace place;

  TokenSource::Fetch operator()(const AzureDefault& login) const {
    const auto chain = std::make_shared<AzureDefaultChain>(cloud_context, place, login.tenant);
    return [chain](StopToken stop) { return AzureDefaultChain::ask(chain, std::move(stop)); };
  }
  TokenSource::Fetch operator()(const auto& login) const {
    return [cloud_context = cloud_context, place = place, login](StopToken stop) {
      return ask_azure(cloud_context, place, login, std::move(stop));
    };
  }
};

}  // namespace

std::shared_ptr<TokenSource> azure_tokens(Pointer cloud_context, AzurePlace place,
                                          AzureLogin login) {
  Clock& clock = cloud_context->clock();
  auto fetch = std::visit(MakeFetch{std::move(cloud_context), std::move(place)}, login);
  return std::make_shared<TokenSource>(std::move(fetch), clock);
}

std::string azure_authority(const CloudContext& cloud_context) {
  std::string authority = cloud_context.variable("AZURE_AUTHORITY_HOST");
  if (authority.empty()) return AzurePlace().authority;
  if (!authority.ends_with('/')) authority += '/';
  return authority;
}

Result<GetToken> azure_default_tokens(const Options& options,
                                      const std::vector<std::string>& scopes) {
  const auto* identity = options.services.find<Identity>();
  TRY(auto cloud_context,
      clouds::make_context(options.executor, options.clock,
                           {.proxy = {.from_environment = true},
                            .user_agent = identity != nullptr ? identity->user_agent : ""}));
  AzurePlace place{.authority = azure_authority(*cloud_context)};
  for (const std::string& scope : scopes) place.scope += (place.scope.empty() ? "" : " ") + scope;
  const auto source = azure_tokens(cloud_context, std::move(place), AzureDefault());
  return [source](StopToken stop) { return TokenSource::get(source, std::move(stop)); };
}

}  // namespace alloy::cloud_tokens
