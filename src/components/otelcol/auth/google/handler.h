// Adds a token and the projects to requests, for otelcol.auth.google.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/shared/auth.h"
#include "components/shared/cloud_tokens/google.h"

namespace alloy::otelcol::auth_google {

struct HandlerOptions {
  std::vector<std::string> scopes;
  std::string audience;  // The audience of id tokens. Empty means access tokens for the scopes.
  cloud_tokens::GoogleProjects projects;  // Empty fields are looked up.
};

AuthHandlerPointer make_handler(std::shared_ptr<clouds::CloudContext> cloud_context,
                                HandlerOptions options);

}  // namespace alloy::otelcol::auth_google
