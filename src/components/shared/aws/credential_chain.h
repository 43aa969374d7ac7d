// Finds AWS credentials in the same order as AWS's own clients: explicit ones, the environment, a
// web identity (EKS), the files in ~/.aws with everything that they refer to, the container (ECS,
// EKS), and the machine (EC2). Also assumes roles with them.
#pragma once

#include <memory>
#include <string>

#include "components/shared/aws/credential_requests.h"
#include "components/shared/aws/machine_metadata.h"

namespace alloy::aws {

// The credentials settings of a component.
struct CredentialOptions {
  std::string access_key;
  std::string secret_key;
  std::string profile;
  std::string role_arn;  // This role is assumed with the credentials that were found.
  std::string external_id;
  std::string region;
  bool use_fips_endpoint = false;     // Whether to use the FIPS endpoint of STS.
  std::string session_name = {};      // The session name of the role.
  std::string machine_endpoint = {};  // This URL replaces that of the EC2 metadata service.
  // If this is set, the role is assumed with the token in this file instead of credentials.
  std::string web_identity_token_file = {};
};

// All methods must be called on the same strand.
class CredentialChain {
 public:
  CredentialChain(CredentialOptions options, std::shared_ptr<clouds::CloudContext> cloud_context)
      : options_(std::move(options)),
        cloud_context_(std::move(cloud_context)),
        machine_(cloud_context_, options_.machine_endpoint) {}

  Task<Result<TimedCredentials>> find(StopToken stop);
  MachineMetadata& machine() { return machine_; }

 private:
  Task<Result<TimedCredentials>> find_own(StopToken stop);
  Task<Result<TimedCredentials>> from_profiles(StopToken stop);
  // Returns the credentials of a profile, after assuming its role if it has one. `depth` is the
  // number of `source_profile` references that were followed.
  Task<Result<TimedCredentials>> from_profile(const Profiles* profiles, std::string name, int depth,
                                              StopToken stop);
  Task<Result<TimedCredentials>> source_of(const Profiles* profiles, std::string name, int depth,
                                           StopToken stop);
  Task<Result<TimedCredentials>> from_named_source(std::string source, StopToken stop);
  Task<Result<TimedCredentials>> from_machine(StopToken stop);
  Credentials of_environment() const;
  Sts sts() const;

  const CredentialOptions options_;
  const std::shared_ptr<clouds::CloudContext> cloud_context_;
  MachineMetadata machine_;
};

}  // namespace alloy::aws
