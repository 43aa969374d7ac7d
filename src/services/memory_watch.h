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
  std::function<void()> trim;               // Returns free memory to the system.
  std::function<void()> release_code = {};  // Releases code that hasn't run lately.
};
// Returns the functions for the process's own allocator, and configures it so that free memory can
// be returned.
FreedMemory freed_memory();

class MemoryWatch {
 public:
  // The budget and the clock must outlive this object.
  MemoryWatch(MemoryBudget& budget, Clock& clock, Logger logger, FreedMemory freed);

  // Watches memory until asked to stop. The allocator is called on `blocking`.
  Task<> run(AnyExecutor blocking, StopToken stop);
  void register_metrics(MetricRegistry& metrics);

  // Checks the limit and tells whether memory should be released. run() calls it four times per
  // second.
  bool look();
  void give_back();
  // Shrinks the caches, and returns memory to the system if much was freed since the last call.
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
