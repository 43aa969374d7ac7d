#include "components/shared/aws/credentials.h"

#include "base/system/environment.h"
#include "base/text.h"

namespace alloy::aws {
namespace {

constexpr Duration renewal_margin = 5min;

}  // namespace

std::string configured_region(const std::string& profile) {
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (std::string region = environment(name); !region.empty()) return region;
  std::string chosen = profile.empty() ? profile_of_environment(environment) : profile;
  if (chosen.empty()) chosen = "default";
  const Profiles profiles = Profiles::read_own();
  const Profile* found = profiles.find(chosen);
  return found == nullptr ? std::string() : std::string(entry(*found, "region"));
}

Result<std::unique_ptr<CredentialSource>> CredentialSource::create(CredentialOptions options,
                                                                   Executor& executor,
                                                                   Clock& clock) {
  return create(std::move(options), executor, clock, {.proxy = {.from_environment = true}});
}

Result<std::unique_ptr<CredentialSource>> CredentialSource::create(
    CredentialOptions options, Executor& executor, Clock& clock, net::HttpClientOptions internet) {
  if (internet.tls.ca_pem.empty() && internet.tls.ca_file.empty())
    internet.tls.ca_file = environment("AWS_CA_BUNDLE");
  TRY(auto cloud_context, clouds::make_context(executor, clock, std::move(internet)));
  return std::make_unique<CredentialSource>(std::move(options), std::move(cloud_context));
}

Task<Result<Credentials>> CredentialSource::get(StopToken stop) {
  const WallTime now = clock_.wall();
  if (now + renewal_margin < expires_) co_return current_;
  auto found = co_await chain_.find(std::move(stop));
  if (!found) {
    if (now < expires_) co_return current_;
    co_return std::unexpected(std::move(found).error());
  }
  current_ = found->credentials;
  expires_ = found->expires.value_or(WallTime::max());
  co_return current_;
}

Task<Result<std::string>> CredentialSource::find_region(StopToken stop) {
  CO_TRY(const auto region,
         co_await metadata("/latest/meta-data/placement/region", std::move(stop)));
  co_return std::string(trim(region));
}

}  // namespace alloy::aws
