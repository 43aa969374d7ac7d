#include "components/shared/aws/credential_chain.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/aws/single_sign_on.h"

namespace alloy::aws {
namespace {

// A longer chain of source profiles is taken to be a cycle.
constexpr int depth_max = 10;

bool is_complete(const Credentials& credentials) {
  return !credentials.access_key.empty() && !credentials.secret_key.empty();
}

Credentials keys_of(const Profile& profile) {
  return {.access_key = std::string(entry(profile, "aws_access_key_id")),
          .secret_key = std::string(entry(profile, "aws_secret_access_key")),
          .session_token = std::string(entry(profile, "aws_session_token"))};
}

Role role_of(const Profile& profile) {
  return {.arn = std::string(entry(profile, "role_arn")),
          .session_name = std::string(entry(profile, "role_session_name")),
          .external_id = std::string(entry(profile, "external_id")),
          .duration_seconds = std::string(entry(profile, "duration_seconds"))};
}

// Rejects the same invalid profiles as AWS's own client.
Result<> check(const Profile& profile, const std::string& name) {
  constexpr std::string_view sources[] = {"source_profile", "credential_source",
                                          "credential_process", "web_identity_token_file"};
  const auto is_given = [&](std::string_view key) { return !entry(profile, key).empty(); };
  if (std::ranges::count_if(sources, is_given) > 1)
    return fail(
        "only one credential type may be specified per profile: source profile, credential source, "
        "credential process, web identity token");
  for (const std::string_view source :
       {"source_profile", "credential_source", "web_identity_token_file"})
    if (is_given(source) && !is_given("role_arn"))
      return fail(fmt::format("credential type {} requires role_arn, profile {}", source, name));
  if (is_given("role_arn") && is_given("mfa_serial"))
    return fail("assume role with MFA enabled, but nobody is there to be asked for the code");
  return {};
}

}  // namespace

Sts CredentialChain::sts() const {
  return {.cloud_context = cloud_context_,
          .region = options_.region,
          .use_fips = options_.use_fips_endpoint};
}

Credentials CredentialChain::of_environment() const {
  const auto first_of = [&](const char* one, const char* other) {
    std::string value = cloud_context_->variable(one);
    return value.empty() ? cloud_context_->variable(other) : value;
  };
  return {.access_key = first_of("AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"),
          .secret_key = first_of("AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"),
          .session_token = cloud_context_->variable("AWS_SESSION_TOKEN")};
}

Task<Result<TimedCredentials>> CredentialChain::find(StopToken stop) {
  if (!options_.role_arn.empty() && !options_.web_identity_token_file.empty()) {
    const Role role{.arn = options_.role_arn, .session_name = options_.session_name};
    co_return co_await assume_role_with_token(sts(), role, options_.web_identity_token_file,
                                              std::move(stop));
  }
  CO_TRY(auto found, co_await find_own(stop));
  if (options_.role_arn.empty()) co_return found;
  const Role role{.arn = options_.role_arn,
                  .session_name = options_.session_name,
                  .external_id = options_.external_id};
  co_return co_await assume_role(sts(), role, found.credentials, std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::find_own(StopToken stop) {
  if (!options_.access_key.empty() && !options_.secret_key.empty())
    co_return TimedCredentials{{options_.access_key, options_.secret_key, ""}, std::nullopt};
  if (!options_.profile.empty()) co_return co_await from_profiles(std::move(stop));
  if (const Credentials keys = of_environment(); is_complete(keys))
    co_return TimedCredentials{keys, std::nullopt};
  const std::string token_file = cloud_context_->variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (!token_file.empty()) {
    const Role role{.arn = cloud_context_->variable("AWS_ROLE_ARN"),
                    .session_name = cloud_context_->variable("AWS_ROLE_SESSION_NAME")};
    co_return co_await assume_role_with_token(sts(), role, token_file, std::move(stop));
  }
  co_return co_await from_profiles(std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::from_profiles(StopToken stop) {
  const Profiles profiles = co_await Profiles::read(cloud_context_);
  std::string name = options_.profile;
  if (name.empty())
    name = profile_of_environment([&](const char* of) { return cloud_context_->variable(of); });
  if (!name.empty() && profiles.find(name) == nullptr)
    co_return fail("failed to get shared config profile, " + name);
  co_return co_await from_profile(&profiles, name.empty() ? "default" : name, 0, std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::from_profile(const Profiles* profiles,
                                                             std::string name, int depth,
                                                             StopToken stop) {
  const Profile* profile = profiles->find(name);
  if (profile != nullptr) CO_TRY(check(*profile, name));
  CO_TRY(auto found, co_await source_of(profiles, name, depth, stop));
  // With a web identity, source_of() has already assumed the role.
  const bool has_role = profile != nullptr && !entry(*profile, "role_arn").empty() &&
                        entry(*profile, "web_identity_token_file").empty();
  if (!has_role) co_return found;
  co_return co_await assume_role(sts(), role_of(*profile), found.credentials, std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::source_of(const Profiles* profiles,
                                                          std::string name, int depth,
                                                          StopToken stop) {
  static const Profile nothing;
  const Profile* known = profiles->find(name);
  const Profile& profile = known != nullptr ? *known : nothing;
  const Credentials keys = keys_of(profile);
  const std::string source(entry(profile, "source_profile"));
  // If a source profile has its own keys, its `source_profile` isn't followed.
  const bool is_end = depth > 0 && is_complete(keys);
  if (!source.empty() && source != name && !is_end) {
    if (profiles->find(source) == nullptr || depth > depth_max)
      co_return fail(fmt::format("failed to load assume role {}, of profile {}",
                                 entry(profile, "role_arn"), source));
    co_return co_await from_profile(profiles, source, depth + 1, std::move(stop));
  }
  if (is_complete(keys)) co_return TimedCredentials{keys, std::nullopt};
  if (const std::string from(entry(profile, "credential_source")); !from.empty())
    co_return co_await from_named_source(from, std::move(stop));
  if (const std::string file(entry(profile, "web_identity_token_file")); !file.empty())
    co_return co_await assume_role_with_token(sts(), role_of(profile), file, std::move(stop));
  CO_TRY(auto login, SingleSignOn::of(profile, *profiles));
  if (login) co_return co_await ask_single_sign_on(cloud_context_, *std::move(login), stop);
  if (const std::string line(entry(profile, "credential_process")); !line.empty())
    co_return co_await ask_process(cloud_context_, line, std::move(stop));
  if (!entry(profile, "login_session").empty())
    co_return fail("credentials of aws login (login_session) are not supported; aws sso login is");
  if (auto url = container_url(*cloud_context_))
    co_return co_await ask_container(cloud_context_, *std::move(url), std::move(stop));
  if (!co_await machine_.is_there()) co_return fail("no credentials for AWS were found");
  co_return co_await from_machine(std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::from_named_source(std::string source,
                                                                  StopToken stop) {
  if (source == "Ec2InstanceMetadata") co_return co_await from_machine(std::move(stop));
  if (source == "Environment") {
    const Credentials keys = of_environment();
    if (!is_complete(keys)) co_return fail("the environment has no credentials for AWS");
    co_return TimedCredentials{keys, std::nullopt};
  }
  if (source != "EcsContainer")
    co_return fail(
        "credential_source values must be EcsContainer, Ec2InstanceMetadata, or Environment");
  auto url = container_url(*cloud_context_);
  if (!url)
    co_return fail(
        "EcsContainer was specified as the credential_source, but "
        "'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI' or AWS_CONTAINER_CREDENTIALS_FULL_URI' was not "
        "set");
  co_return co_await ask_container(cloud_context_, *std::move(url), std::move(stop));
}

Task<Result<TimedCredentials>> CredentialChain::from_machine(StopToken stop) {
  const std::string folder = "/latest/meta-data/iam/security-credentials/";
  CO_TRY(const auto roles, co_await machine_.get(folder, stop));
  const std::string role(trim(roles.substr(0, roles.find('\n'))));
  if (role.empty()) co_return fail("no EC2 IMDS role found");
  CO_TRY(const auto answer, co_await machine_.get(folder + role, std::move(stop)));
  co_return read_credentials(answer);
}

}  // namespace alloy::aws
