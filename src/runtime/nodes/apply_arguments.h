// Gives a component its arguments, under a ceiling of memory.
#pragma once

#include "component/component.h"

namespace alloy::runtime {

// Lets no exception of the component or of a library below it out. The program may double from
// `resident_bytes_before`, because a component may copy all that it is given, and take 1 GiB more.
// The ceiling ends when the component first waits, so it doesn't hold for reading stored data on
// another thread.
Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t resident_bytes_before);

}  // namespace alloy::runtime
