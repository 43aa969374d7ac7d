// Runs many tasks concurrently, with a limit on how many are in progress.
#pragma once

#include <functional>

#include "base/task.h"

namespace alloy {

// Runs work(0) to work(count - 1), at most `limit` of them at a time, on the caller's strand.
Task<> run_side_by_side(size_t count, size_t limit, std::function<Task<>(size_t)> work);

}  // namespace alloy
