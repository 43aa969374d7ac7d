// Credentials for AWS that are kept until shortly before they expire.
#pragma once

#include <memory>
#include <string>

#include "components/shared/aws/credential_chain.h"

namespace alloy::aws {

// All methods must be called on the same strand.
class CredentialSource {
 public:
  // `internet` determines how STS is reached; by default, through the proxy in the environment.
  static Result<std::unique_ptr<CredentialSource>> create(CredentialOptions options,
                                                          Executor& executor, Clock& clock);
  static Result<std::unique_ptr<CredentialSource>> create(CredentialOptions options,
                                                          Executor& executor, Clock& clock,
                                                          net::HttpClientOptions internet);
  CredentialSource(CredentialOptions options, std::shared_ptr<clouds::CloudContext> cloud_context)
      : clock_(cloud_context->clock()), chain_(std::move(options), std::move(cloud_context)) {}

  // Returns the cached credentials, and renews them some minutes before they expire. If the renewal
  // fails, the old credentials are returned while they are valid.
  Task<Result<Credentials>> get(StopToken stop);
  // Discards the cached credentials. Call it when AWS has rejected them.
  void forget() { expires_ = {}; }
  // Returns the machine's metadata at this path.
  Task<Result<std::string>> metadata(std::string path, StopToken stop) {
    return chain_.machine().get(std::move(path), std::move(stop));
  }
  // The machine's region, from its metadata.
  Task<Result<std::string>> find_region(StopToken stop);

 private:
  Clock& clock_;
  CredentialChain chain_;
  Credentials current_;
  WallTime expires_{};  // A time in the past means that no credentials are cached.
};

// Returns the region in the environment or the profile, or an empty string. The call blocks.
std::string configured_region(const std::string& profile);

}  // namespace alloy::aws
