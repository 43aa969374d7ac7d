// Finds the API group and version of a Kubernetes resource from its plural name.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/kubernetes/api/api_client.h"

namespace alloy::kubernetes {

struct ApiResource {
  std::string api_version;  // "v1" in the core group, and like "apps/v1" in others.
  std::string plural;
  std::string kind;
  bool is_namespaced = false;

  std::string_view group() const;
};

// Returns "/api/v1" or "/apis/apps/v1".
std::string api_prefix(std::string_view api_version);
// Reads the answer of /apis. The preferred version of each group comes before its others.
Result<std::vector<std::string>> parse_api_versions(std::string_view json);
// Parses the resources of an API version. Subresources, such as pods/log, are omitted.
Result<std::vector<ApiResource>> parse_api_resources(std::string_view json);

// Finds resources with as few requests as possible and caches all responses. Create a new finder to
// see changes.
class ResourceFinder {
 public:
  explicit ResourceFinder(std::shared_ptr<ApiClient> client) : client_(std::move(client)) {}

  // Searches `group` first (empty means the core group), and then all other groups. Returns nothing
  // if no group has the resource, and fails if `group` itself can't be read.
  Task<Result<std::optional<ApiResource>>> find(std::string plural, std::string group,
                                                StopToken stop);

 private:
  Task<Result<std::vector<std::string>>> read_versions(StopToken stop);
  Task<Result<std::vector<ApiResource>>> read_resources(std::string api_version, StopToken stop);

  const std::shared_ptr<ApiClient> client_;
  std::optional<Result<std::vector<std::string>>> versions_;
  std::map<std::string, Result<std::vector<ApiResource>>> resources_;
};

}  // namespace alloy::kubernetes
