// The metadata service of an AWS machine.
#pragma once

#include <memory>
#include <string>

#include "components/shared/clouds/cloud_context.h"

namespace alloy::aws {

// Tells whether this machine belongs to AWS, or the environment names a substitute for the service.
// Otherwise, the service isn't asked.
bool has_machine_metadata();

// All methods must be called on the same strand.
class MachineMetadata {
 public:
  // `endpoint` overrides the URL of the metadata service. If it is empty, the environment decides.
  explicit MachineMetadata(std::shared_ptr<clouds::CloudContext> cloud_context,
                           std::string endpoint = {}, clouds::RetryPolicy retry_policy = {})
      : cloud_context_(std::move(cloud_context)),
        endpoint_(std::move(endpoint)),
        retry_policy_(retry_policy) {}

  // Does the same as has_machine_metadata(), but through the context.
  Task<bool> is_there();
  // Returns the content at this path: "/latest/meta-data/placement/region".
  Task<Result<std::string>> get(std::string path, StopToken stop);

 private:
  std::string address() const;
  Task<Result<>> renew_token(StopToken stop);

  const std::shared_ptr<clouds::CloudContext> cloud_context_;
  const std::string endpoint_;
  const clouds::RetryPolicy retry_policy_;
  std::string token_;
  SteadyTime token_expires_{};
  bool goes_without_token_ = false;  // True if no token could be obtained, so that IMDSv1 is used.
};

}  // namespace alloy::aws
