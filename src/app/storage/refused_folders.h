// Reads the folders of refused requests, for people and for a second attempt. Everything blocks.
#pragma once

#include <string>
#include <vector>

#include "components/shared/outgoing/storage/refused_requests.h"

namespace alloy::app {

// The requests of a tenant that a destination has refused for the same reason.
struct RefusedGroup {
  outgoing::RefusedRequest last;  // The latest request, without its payload.
  WallTime first_time;
  uint64_t requests = 0;
  uint64_t items = 0;
};

// Returns the groups in a folder, the largest first.
Result<std::vector<RefusedGroup>> group_refused(const std::string& folder);

// Puts the requests into the queues of a component's folder, and then deletes `folder`.
Result<> queue_refused(const std::string& folder, const std::string& component_folder);

}  // namespace alloy::app
