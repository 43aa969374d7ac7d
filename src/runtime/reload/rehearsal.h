// Finds out whether a running component would refuse new arguments, without touching it.
#pragma once

#include <memory>

#include "component/component.h"

namespace alloy::runtime {

// Applies the component's start rules. A processor or writer is also built a second time, without
// a folder and without the program's services, and is destroyed without having run.
Task<Result<>> rehearse_update(const ComponentType* type, Options of_running,
                               std::shared_ptr<const void> arguments);

}  // namespace alloy::runtime
