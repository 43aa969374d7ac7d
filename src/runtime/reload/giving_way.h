// A trial may wait long for a server, and holds the controller's lock for loads meanwhile. One that
// can be repeated gives way to a new text that may revoke a password.
#pragma once

#include <memory>

#include "base/task.h"
#include "runtime/reload/text_offers.h"

namespace alloy::runtime {

// Stops the trial if a text that may change a guard, and isn't among the `known`, waits for a
// decision before `end` is requested.
Task<> stop_for_guard_text(std::shared_ptr<Module> root, TextOffers known, StopSource trial,
                           StopToken end);

}  // namespace alloy::runtime
