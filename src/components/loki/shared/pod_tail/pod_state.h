// Tells whether a container will write more logs, according to the API server's information about
// its pod.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::loki {

// Reads the pod as JSON. Fails where it says nothing of the container.
Result<bool> has_container_ended(std::string_view pod_json, std::string_view container,
                                 std::string_view uid, WallTime now);

// Tells whether the pod that has a name now isn't the one with this uid.
bool is_another_pod(std::string_view pod_json, std::string_view uid);

}  // namespace alloy::loki
