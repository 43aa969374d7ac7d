// Measures the CPU time of the calling thread, which excludes the time that it waits.
#pragma once

#include <ctime>

#include "base/duration.h"

namespace alloy {

inline Duration cpu_time_of_thread() {
  timespec time = {};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace alloy
