// Ends the process if a stop waits for a thread that never comes back, such as one in a library's
// search. What is stored survives that as it survives a kill.
#pragma once

#include <future>
#include <thread>

#include "base/duration.h"

namespace alloy::app {

class StopWatchdog {
 public:
  StopWatchdog() = default;
  ~StopWatchdog();
  StopWatchdog(const StopWatchdog&) = delete;
  StopWatchdog& operator=(const StopWatchdog&) = delete;

  // `deadline` is the components' time limit for stopping, or zero. Only the first call counts.
  void start(Duration deadline);

 private:
  std::promise<void> end_;
  const std::future<void> ended_ = end_.get_future();
  std::thread thread_;  // The pool's threads can't be used, as they may all be stuck.
};

}  // namespace alloy::app
