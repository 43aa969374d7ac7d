// Logging in to Vault by each of its methods.
#pragma once

#include <optional>

#include "components/remote/vault/client.h"

namespace alloy::remote::vault {

// The services that a login uses.
struct LoginContext {
  Client* client = nullptr;
  Executor* executor = nullptr;
  Clock* clock = nullptr;
  std::string nonce;  // Vault recognises an EC2 machine by this text the next time.
};

// Logs in and gives the client its token. Returns no answer if a token was configured.
Task<Result<std::optional<Answer>>> log_in(AuthArguments auth, LoginContext context,
                                           StopToken stop);

// Return the JSON body with which machines and roles of clouds log in.
Task<Result<std::string>> aws_login(AwsAuth auth, LoginContext context, StopToken stop);
Task<Result<std::string>> azure_login(AzureAuth auth, LoginContext context, StopToken stop);
Task<Result<std::string>> gcp_login(GcpAuth auth, LoginContext context, StopToken stop);

// Returns a JSON object with these members, in this order.
std::string json_object(const std::vector<std::pair<std::string, std::string>>& members);

}  // namespace alloy::remote::vault
