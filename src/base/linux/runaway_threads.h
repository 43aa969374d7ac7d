// Finds a thread of this process that computes without end, and so can't be asked to stop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/duration.h"

namespace alloy {

class RunawayThreads {
 public:
  // Returns the most CPU time that a thread has used since it last waited for anything, or since
  // the first call. A busy machine doesn't make it longer.
  Duration longest_run();

 private:
  struct Run {
    std::string waits;
    int64_t first_tick = 0;
  };
  std::map<std::string, Run> runs_;  // The key is the thread's folder in /proc.
};

}  // namespace alloy
