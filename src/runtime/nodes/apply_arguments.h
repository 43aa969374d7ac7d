// Applies arguments to a component, under a memory limit.
#pragma once

#include "component/component.h"

namespace alloy::runtime {

struct Environment;

enum class Building : unsigned char { new_node, existing_node };

// Returns the memory limit for decoding or applying one component's arguments: 1 GiB, plus a copy
// of all that the program holds. It is less if the load's other components have taken much. Between
// loads, only new components share a limit, since new targets and passwords must always reach
// existing ones.
uint64_t component_ceiling_bytes(const Environment& environment, Building building);
Error component_ceiling_error();

// Applies the arguments and turns exceptions into errors. The memory ceiling ends when the
// component first suspends, so it doesn't cover reading stored data on another thread.
// The calling thread must be inside `strand`, which defaults to the coroutine's own.
Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t ceiling_bytes, StopToken stop,
                               AnyExecutor strand = nullptr);

}  // namespace alloy::runtime
