// The clouds of Azure.
#pragma once

#include <string_view>

#include "base/error.h"

namespace alloy::discovery::azure {

// The addresses of a cloud.
struct Cloud {
  std::string_view login;     // Such as "https://login.microsoftonline.com".
  std::string_view resource;  // The management API's URL, such as "https://management.azure.com".
};
// Returns the cloud with this name in `environment`. Fails for unknown names.
Result<Cloud> find_cloud(std::string_view name);

}  // namespace alloy::discovery::azure
