// Credentials of people and machines that have logged in by `aws sso login`.
#pragma once

#include "components/shared/aws/credential_requests.h"

namespace alloy::aws {

// The settings for it in a profile.
struct SingleSignOn {
  std::string session;  // Its name; empty in profiles of the older kind.
  std::string start_url;
  std::string region;
  std::string account;
  std::string role;

  // Nothing if the profile says nothing of it. Fails if something is missing.
  static Result<std::optional<SingleSignOn>> of(const Profile& profile, const Profiles& profiles);
};

Task<Result<TimedCredentials>> ask_single_sign_on(
    std::shared_ptr<clouds::CloudContext> cloud_context, SingleSignOn login, StopToken stop);

}  // namespace alloy::aws
