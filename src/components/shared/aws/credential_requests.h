// The individual requests for AWS credentials.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "components/shared/aws/profiles.h"
#include "components/shared/aws/sigv4.h"
#include "components/shared/clouds/cloud_context.h"

namespace alloy::aws {

struct TimedCredentials {
  Credentials credentials;
  std::optional<WallTime> expires;  // None: never.
};

// The members of an answer that most of them give: AccessKeyId, SecretAccessKey, Token or
// SessionToken, Expiration.
Result<TimedCredentials> read_credentials(std::string_view json);

// Roles are given by STS, the Security Token Service.
struct Sts {
  std::shared_ptr<clouds::CloudContext> cloud_context;
  std::string region;  // Empty: the one that answers for the whole world.
  bool use_fips = false;
};

struct Role {
  std::string arn;
  std::string session_name;
  std::string external_id = {};
  std::string duration_seconds = {};  // Empty: as long as STS finds right.
};

Task<Result<TimedCredentials>> assume_role(Sts sts, Role role, Credentials own, StopToken stop);
// Uses a token from an issuer that AWS trusts, such as a Kubernetes cluster.
Task<Result<TimedCredentials>> assume_role_with_token(Sts sts, Role role, std::string token_file,
                                                      StopToken stop);

// Returns the URL in the environment of a container, or nothing.
std::optional<std::string> container_url(const clouds::CloudContext& cloud_context);
Task<Result<TimedCredentials>> ask_container(std::shared_ptr<clouds::CloudContext> cloud_context,
                                             std::string url, StopToken stop);

// A program that prints credentials.
Task<Result<TimedCredentials>> ask_process(std::shared_ptr<clouds::CloudContext> cloud_context,
                                           std::string line, StopToken stop);

}  // namespace alloy::aws
