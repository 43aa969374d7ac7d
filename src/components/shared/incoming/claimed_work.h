// Runs the handler of a pushed request under a MemoryClaim, so that what it really takes counts
// against the program's memory limit until the receiver passes on its first batch.
#pragma once

#include "base/task.h"
#include "components/shared/incoming/admission.h"

namespace alloy::incoming {

// After an error, the work's own answer must not be sent, since it may have left something out. An
// error of the kind `full` is final; after any other, the sender should try again later. The
// admission counts both. `arrived_bytes` is the part of the request that the work doesn't read.
Task<Result<>> run_claimed(Admission* admission, Task<> work, uint64_t arrived_bytes);

}  // namespace alloy::incoming
