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
  std::optional<WallTime> expires;  // Empty if the credentials never expire.
};

// Parses the JSON members that most credential sources return: AccessKeyId, SecretAccessKey, Token
// or SessionToken, and Expiration.
Result<TimedCredentials> read_credentials(std::string_view json);

// The settings for requests to STS, the AWS service through which roles are assumed.
struct Sts {
  std::shared_ptr<clouds::CloudContext> cloud_context;
  std::string region;  // If the region is empty, the global endpoint is used.
  bool use_fips = false;
};

struct Role {
  std::string arn;
  std::string session_name;
  std::string external_id = {};
  std::string duration_seconds = {};  // If this is empty, STS uses its default duration.
};

Task<Result<TimedCredentials>> assume_role(Sts sts, Role role, Credentials own, StopToken stop);
// Uses a token from an issuer that AWS trusts, such as a Kubernetes cluster.
Task<Result<TimedCredentials>> assume_role_with_token(Sts sts, Role role, std::string token_file,
                                                      StopToken stop);

// Returns the URL of the container's credential service, if the environment names one.
std::optional<std::string> container_url(const clouds::CloudContext& cloud_context);
Task<Result<TimedCredentials>> ask_container(std::shared_ptr<clouds::CloudContext> cloud_context,
                                             std::string url, StopToken stop);

// Runs a command line (`credential_process`) and parses the credentials that it prints.
Task<Result<TimedCredentials>> ask_process(std::shared_ptr<clouds::CloudContext> cloud_context,
                                           std::string line, StopToken stop);

}  // namespace alloy::aws
