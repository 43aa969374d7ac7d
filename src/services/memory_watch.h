// Manages the program's memory. It returns memory to the system after a peak. If there is a limit,
// it also empties caches when memory is short, and reports this in the log and on /metrics.
#pragma once

#include <functional>

#include "base/executor.h"
#include "base/log.h"
#include "base/memory/memory_budget.h"
#include "base/metrics.h"

namespace alloy {

// Access to the memory that the allocator keeps for later. Both functions can be slow.
struct FreedMemory {
  // Bytes that are resident without being allocated; some are the program's variables and the like.
  std::function<uint64_t()> bytes;
  std::function<void()> trim;               // Returns to the system what it can.
  std::function<void()> release_code = {};  // The same for code that has not run lately.
};
// Returns the functions for the process's own allocator, and configures it so that free memory can
// be returned.
FreedMemory freed_memory();

class MemoryWatch {
 public:
  // All outlive it.
  MemoryWatch(MemoryBudget& budget, Clock& clock, Logger logger, FreedMemory freed);

  // Until asked to stop. `blocking` is where the allocator is called.
  Task<> run(AnyExecutor blocking, StopToken stop);
  void register_metrics(MetricRegistry& metrics);

  // One look at the limit, and whether it is time to give memory up. run() does it four times a
  // second.
  bool look();
  void give_back();
  // Has caches let go of what they don't need, and returns what has been freed since the last time,
  // if that is much.
  void return_freed();

 private:
  void say(MemoryLevel level, SteadyTime now);
  void trim();

  MemoryBudget& budget_;
  Clock& clock_;
  Logger logger_;
  const FreedMemory freed_;
  uint64_t kept_ = 0;  // The part of freed_.bytes() that trimming doesn't return.
  Counter relieved_;
  MemoryLevel said_ = MemoryLevel::plenty;  // The level in the last log message.
  SteadyTime said_at_;
  MemoryLevel relieved_level_ = MemoryLevel::plenty;  // When memory was given back last.
  SteadyTime relieved_at_;
  Duration relief_interval_{};
};

}  // namespace alloy
