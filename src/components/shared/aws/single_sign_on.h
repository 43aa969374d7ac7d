// Credentials of people and machines that have logged in by `aws sso login`.
#pragma once

#include "components/shared/aws/credential_requests.h"

namespace alloy::aws {

// The single sign-on settings of a profile.
struct SingleSignOn {
  std::string session;  // The name of the SSO session. It is empty in legacy profiles.
  std::string start_url;
  std::string region;
  std::string account;
  std::string role;

  // Returns nothing if the profile has no SSO settings, and fails if they are incomplete.
  static Result<std::optional<SingleSignOn>> of(const Profile& profile, const Profiles& profiles);
};

Task<Result<TimedCredentials>> ask_single_sign_on(
    std::shared_ptr<clouds::CloudContext> cloud_context, SingleSignOn login, StopToken stop);

}  // namespace alloy::aws
