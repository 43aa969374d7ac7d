// A dry run of a reload may wait long for a server while it holds the controller's load lock. If it
// can be repeated, it is cancelled for a new configuration text that may revoke a password.
#pragma once

#include <memory>

#include "base/task.h"
#include "runtime/reload/text_offers.h"

namespace alloy::runtime {

// Stops the trial load if a changed text that may affect authentication, and isn't among the
// `known`, waits to be applied before `end` is requested.
Task<> stop_for_guard_text(std::shared_ptr<Module> root, TextOffers known, StopSource trial,
                           StopToken end);

}  // namespace alloy::runtime
