// Finds out whether the other threads of this process have anything to do.
#pragma once

#include <chrono>

namespace alloy {

// Waits until all other threads are asleep at the same time. A thread that only waits for a
// processor or for the disk counts as busy. Returns false if that doesn't happen within the time.
bool wait_until_other_threads_sleep(std::chrono::nanoseconds timeout);

}  // namespace alloy
