// Tries the same credentials as Azure's own clients, one after the other (azidentity's
// DefaultAzureCredential).
#pragma once

#include <atomic>
#include <map>

#include "components/shared/cloud_tokens/azure.h"

namespace alloy::cloud_tokens {

class AzureDefaultChain {
 public:
  AzureDefaultChain(std::shared_ptr<CloudContext> cloud_context, AzurePlace place,
                    std::string tenant)
      : cloud_context_(std::move(cloud_context)),
        place_(std::move(place)),
        tenant_(std::move(tenant)) {}

  // After the first success, only that credential is used, because another one would be another
  // identity.
  static Task<Result<OAuth2Token>> ask(std::shared_ptr<AzureDefaultChain> self, StopToken stop);

 private:
  using Ask = Task<Result<OAuth2Token>> (AzureDefaultChain::*)(StopToken);
  struct Way {
    std::string_view name;
    bool is_for_people = false;  // Uses the login of the user's command-line tool.
    Ask ask;
  };
  static const Way ways[];

  bool is_wanted(const Way& way) const;
  Task<Result<OAuth2Token>> ask_as_environment_says(StopToken stop);
  Task<Result<OAuth2Token>> ask_with_certificate(std::string path, StopToken stop);
  Task<Result<OAuth2Token>> ask_as_workload(StopToken stop);
  Task<Result<OAuth2Token>> ask_as_machine(StopToken stop);
  Task<Result<OAuth2Token>> ask_command_line(StopToken stop);
  Task<Result<OAuth2Token>> ask_developer_command_line(StopToken stop);
  Task<Result<OAuth2Token>> run_tool(std::string line, StopToken stop);

  const std::shared_ptr<CloudContext> cloud_context_;
  const AzurePlace place_;
  const std::string tenant_;
  std::atomic<int> chosen_ = -1;
};

// Creates requests to the authority: with a form, or with a signed assertion of the client's
// identity.
CloudRequest ask_authority(const AzurePlace& place, const std::string& tenant,
                           std::multimap<std::string, std::string> form);
std::multimap<std::string, std::string> assertion_form(const std::string& client,
                                                       std::string assertion);

}  // namespace alloy::cloud_tokens
