#include "components/shared/kubernetes/api/url_in_cluster.h"

#include <cstdlib>

#include <fmt/format.h>

namespace alloy::kubernetes {

Result<std::string> url_in_cluster() {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr || *host == 0 || *port == 0)
    return fail(
        "unable to load in-cluster configuration, KUBERNETES_SERVICE_HOST and "
        "KUBERNETES_SERVICE_PORT must be defined");
  return std::string_view(host).contains(':') ? fmt::format("https://[{}]:{}", host, port)
                                              : fmt::format("https://{}:{}", host, port);
}

}  // namespace alloy::kubernetes
