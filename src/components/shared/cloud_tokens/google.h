// Tokens of Google Cloud.
#pragma once

#include <optional>
#include <string>

#include "components/shared/cloud_tokens/token_source.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {

// Returns a token source for the credentials file. If the path is empty, Application Default
// Credentials are used, which may be those of the machine.
std::shared_ptr<TokenSource> google_tokens(std::shared_ptr<CloudContext> cloud_context,
                                           std::string credentials_file, std::string scope);

// Fetches one token for google_tokens(), without caching it.
Task<Result<OAuth2Token>> ask_google(std::shared_ptr<CloudContext> cloud_context,
                                     std::string credentials_file, std::string scope,
                                     StopToken stop);
// `json` is the content of a file with credentials, of whichever type.
Task<Result<OAuth2Token>> ask_google_with(std::shared_ptr<CloudContext> cloud_context,
                                          std::string json, std::string scope, StopToken stop);

// The file with the Application Default Credentials. If none is found, callers must ask the
// metadata server.
struct GoogleCredentials {
  std::string file;
  std::string json;
};
Task<Result<std::optional<GoogleCredentials>>> find_google_credentials(
    std::shared_ptr<CloudContext> cloud_context);

// The projects that the default credentials belong to. Unknown projects are empty.
struct GoogleProjects {
  std::string project;
  std::string quota_project;  // The project for quotas and billing.
};
Task<Result<GoogleProjects>> find_google_projects(std::shared_ptr<CloudContext> cloud_context,
                                                  StopToken stop);

// Tokens that tell a service who sends a request (ID tokens of OpenID Connect), not what the sender
// may do.
std::shared_ptr<TokenSource> google_identity_tokens(std::shared_ptr<CloudContext> cloud_context,
                                                    std::string audience);

// Creates the request of a service account with a signed statement. `claim` is scope or
// target_audience.
Result<CloudRequest> ask_as_service_account(const JsonNode& key, std::string_view claim,
                                            std::string_view value, WallTime now);
// Creates a request for the machine's metadata at this path, such as "/project/project-id".
CloudRequest ask_google_machine(const CloudContext& cloud_context, std::string_view path);

// Describes a request to impersonate a service account, which another token authorises.
struct Impersonation {
  std::string url;
  std::string scope;  // Several scopes are separated by spaces.
  std::vector<std::string> delegates = {};
  int64_t lifetime_seconds = 0;  // 0 means one hour.
};
Task<Result<OAuth2Token>> impersonate(std::shared_ptr<CloudContext> cloud_context,
                                      Impersonation wanted, OAuth2Token own, StopToken stop);

// Uses the type external_account: an identity from another cloud or issuer (workload identity
// federation).
Task<Result<OAuth2Token>> ask_google_as_external(std::shared_ptr<CloudContext> cloud_context,
                                                 std::string json, std::string scope,
                                                 StopToken stop);

}  // namespace alloy::cloud_tokens
