// Gives a component its arguments, under a ceiling of memory.
#pragma once

#include "component/component.h"

namespace alloy::runtime {

struct Environment;

enum class Building : unsigned char { new_node, existing_node };

// Returns the ceiling for decoding or applying the arguments of one component: 1 GiB, plus a copy
// of all that the program holds. It is less if the other components of the load have taken much.
// Between loads, new targets and passwords must reach existing components whatever others build, so
// only new ones share a ceiling then.
uint64_t component_ceiling_bytes(const Environment& environment, Building building);
Error component_ceiling_error();

// Applies the arguments and turns exceptions into errors. The memory ceiling ends when the
// component first suspends, so it doesn't cover reading stored data on another thread.
// The calling thread must be inside `strand`, which defaults to the coroutine's own.
Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t ceiling_bytes, StopToken stop,
                               AnyExecutor strand = nullptr);

}  // namespace alloy::runtime
