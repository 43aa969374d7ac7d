// Makes strands, which are executors that never run two handlers concurrently.
#pragma once

#include "base/task.h"

namespace alloy {

// Returns a strand on `executor`. If that has a single thread, it is a strand by itself, and is
// returned as it is: an additional one would take part in each step of each coroutine.
AnyExecutor strand_on(const AnyExecutor& executor);

// Tells whether everything on `executor` runs on a single thread.
bool has_single_thread(const AnyExecutor& executor);
// Marks a context as having a single thread. Call it before anything runs on the context.
void note_single_thread(boost::asio::execution_context& context);

}  // namespace alloy
