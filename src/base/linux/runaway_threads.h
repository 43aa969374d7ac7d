// Finds a thread of this process that computes or waits in a write without end, and so can't be
// asked to stop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"

namespace alloy {

class RunawayThreads {
 public:
  // Returns the most CPU time that a thread has used while it hardly ever waited, since the first
  // call. A busy machine doesn't make it longer. The time in one write that nobody reads
  // counts too.
  Duration longest_run();

 private:
  struct Run {
    int64_t first_tick = 0;
    int64_t first_waits = 0;
    int64_t last_waits = 0;
    SteadyTime unblocked_at;
  };
  std::map<std::string, Run> runs_;  // The key is the thread's folder in /proc.
};

// Exits with status 1, without waiting for the log's lock or for a full standard error.
[[noreturn]] void exit_at_once(std::string_view message);

}  // namespace alloy
