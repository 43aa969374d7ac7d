// Loads a configuration as a whole or not at all (--config.on-failure=keep).
//
// An update can't always be taken back: a writer drops what waits for an endpoint that it loses.
// So the steps that can fail come first, and they leave the way of the telemetry as it is:
//
// 1. The load is rehearsed (see TentativeLoad::Phase).
// 2. Listeners move to their new addresses, but keep their outputs.
// 3. The load is applied, in the usual order. Components give up no data (tentative_host.h).
// 4. The load has succeeded. They catch up on that, removed components stop, and new ones start.
//
// After a failure, the former configuration goes through steps 1, 3 and 4. Its components are all
// still there, and those that were not touched see no change.
#pragma once

#include <expected>
#include <functional>

#include "runtime/module.h"

namespace alloy::runtime {

struct Refusal {
  ModuleFailure failure;
  // The former configuration runs. Otherwise the new one does, and a component of it has failed in
  // step 4, such as one that takes over a port from a removed one.
  bool is_former_kept = true;
  syntax::Diagnostics of_former = {};  // What has failed when it was put back.
};

// `former` returns the content that runs now. Everything must outlive the task.
Task<std::expected<void, Refusal>> load_or_keep(Module* root, TentativeLoad* load,
                                                ModuleContent next,
                                                std::function<ModuleContent()> former);

}  // namespace alloy::runtime
