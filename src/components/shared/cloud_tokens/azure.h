// Tokens of Microsoft Entra ID (Azure Active Directory).
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "component/component.h"
#include "components/shared/cloud_tokens/token_source.h"

namespace alloy::cloud_tokens {

// The destination and the content of a request.
struct AzurePlace {
  std::string authority = "https://login.microsoftonline.com/";  // Ends with a slash.
  std::string scope;
};

// An application with a secret.
struct AzureSecret {
  std::string tenant;
  std::string client;
  std::string secret;
};
// A workload that another issuer vouches for, by a token in a file: a pod of AKS, say.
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

// The authority that the environment names, for those who have not chosen a cloud.
std::string azure_authority(const CloudContext& cloud_context);

// Tokens as the environment says, for these scopes.
using GetToken = std::function<Task<Result<OAuth2Token>>(StopToken)>;
Result<GetToken> azure_default_tokens(const Options& options,
                                      const std::vector<std::string>& scopes);

// The single ways. Where one does not exist here its error is of kind not_found, and the next one
// is tried.
Task<Result<OAuth2Token>> ask_azure(std::shared_ptr<CloudContext> cloud_context, AzurePlace place,
                                    AzureSecret login, StopToken stop);
Task<Result<OAuth2Token>> ask_azure(std::shared_ptr<CloudContext> cloud_context, AzurePlace place,
                                    AzureWorkload login, StopToken stop);
// `is_certain`: or it is first looked whether there is a managed identity at all.
enum class Certainty : unsigned char { is_certain, is_to_be_tried };
Task<Result<OAuth2Token>> ask_azure_identity(std::shared_ptr<CloudContext> cloud_context,
                                             AzurePlace place, AzureManagedIdentity login,
                                             Certainty certainty, StopToken stop);

}  // namespace alloy::cloud_tokens
