// Measures the CPU time of a thread, which excludes the time that it waits.
#pragma once

#include <ctime>
#include <pthread.h>

#include "base/duration.h"

namespace alloy {

// Other threads can read the time of the calling one from this clock.
inline clockid_t cpu_clock_of_thread() {
  clockid_t clock = CLOCK_THREAD_CPUTIME_ID;
  ::pthread_getcpuclockid(::pthread_self(), &clock);
  return clock;
}

inline Duration cpu_time_of_thread(clockid_t clock = CLOCK_THREAD_CPUTIME_ID) {
  timespec time = {};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace alloy
