#include "components/shared/outgoing/grace_period.h"

#include <cstdlib>
#include <unistd.h>

namespace alloy::outgoing {

// A program started by hand inside a pod also inherits KUBERNETES_SERVICE_HOST. In a pod with the
// host's process ids, only the Helm chart's variable identifies the container's main program.
Duration GracePeriod::of_this_process() {
  const bool is_in_pod = std::getenv("KUBERNETES_SERVICE_HOST") != nullptr;
  const bool is_main_program = getpid() == 1 || std::getenv("ALLOY_DEPLOY_MODE") != nullptr;
  return is_in_pod && is_main_program ? in_pod : Duration::zero();
}

}  // namespace alloy::outgoing
