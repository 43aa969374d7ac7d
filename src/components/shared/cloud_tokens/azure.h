// Tokens of Microsoft Entra ID (Azure Active Directory).
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "component/component.h"
#include "components/shared/cloud_tokens/token_source.h"

namespace alloy::cloud_tokens {

// The authority that issues a token and the scope to request.
struct AzurePlace {
  std::string authority = "https://login.microsoftonline.com/";  // The URL ends with a slash.
  std::string scope;
};

// The login of an application that has a client secret.
struct AzureSecret {
  std::string tenant;
  std::string client;
  std::string secret;
};
// The login of a workload, such as an AKS pod, that has a file with a token from another issuer.
struct AzureWorkload {
  std::string tenant;
  std::string client;
  std::string token_file;
};
// The managed identity of this machine or container. `client` selects one of several, or is empty.
struct AzureManagedIdentity {
  std::string client;
};
// Uses the credentials that Azure's own clients would find, in their order: the environment, a
// workload, a managed identity, the tools that a person has logged in with. `tenant` may be empty.
struct AzureDefault {
  std::string tenant;
};
using AzureLogin = std::variant<AzureSecret, AzureWorkload, AzureManagedIdentity, AzureDefault>;

std::shared_ptr<TokenSource> azure_tokens(std::shared_ptr<CloudContext> cloud_context,
                                          AzurePlace place, AzureLogin login);

// Returns AZURE_AUTHORITY_HOST or the default authority, for components that choose no cloud.
std::string azure_authority(const CloudContext& cloud_context);

// azure_default_tokens() returns a function that gets tokens with Azure's default credentials.
using GetToken = std::function<Task<Result<OAuth2Token>>(StopToken)>;
Result<GetToken> azure_default_tokens(const Options& options,
                                      const std::vector<std::string>& scopes);

// These functions each try one kind of login. An error of kind not_found means that the login is
// unavailable here, so that the next kind can be tried.
Task<Result<OAuth2Token>> ask_azure(std::shared_ptr<CloudContext> cloud_context, AzurePlace place,
                                    AzureSecret login, StopToken stop);
Task<Result<OAuth2Token>> ask_azure(std::shared_ptr<CloudContext> cloud_context, AzurePlace place,
                                    AzureWorkload login, StopToken stop);
// With `is_to_be_tried`, a short probe first checks whether the identity service exists.
enum class Certainty : unsigned char { is_certain, is_to_be_tried };
Task<Result<OAuth2Token>> ask_azure_identity(std::shared_ptr<CloudContext> cloud_context,
                                             AzurePlace place, AzureManagedIdentity login,
                                             Certainty certainty, StopToken stop);

}  // namespace alloy::cloud_tokens
