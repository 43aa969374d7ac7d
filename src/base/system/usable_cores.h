// The number of cores that this process may use. A container or taskset can make it smaller than
// that of the machine.
#pragma once

#include <algorithm>
#include <sched.h>
#include <thread>

namespace alloy {

// Returns the number of CPU cores that the process may use, at least 1.
inline unsigned usable_cores() {
  cpu_set_t cores;
  if (sched_getaffinity(0, sizeof cores, &cores) == 0)
    return static_cast<unsigned>(CPU_COUNT(&cores));
  return std::max(1U, std::thread::hardware_concurrency());
}

}  // namespace alloy
