// The URL of the API server, as the environment of a pod names it.
#pragma once

#include <string>

#include "base/error.h"

namespace alloy::kubernetes {

Result<std::string> url_in_cluster();

}  // namespace alloy::kubernetes
