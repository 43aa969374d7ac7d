#include "app/stop_watchdog.h"

#include "base/linux/runaway_threads.h"
#include "base/system/thread.h"

namespace alloy::app {

StopWatchdog::~StopWatchdog() {
  end_.set_value();
  if (thread_.joinable()) thread_.join();
}

void StopWatchdog::start(Duration deadline) {
  if (thread_.joinable()) return;
  auto started = start_thread([this, deadline] {
    // If a single request runs this long, a CrashNote has already recorded it as the cause.
    constexpr Duration run_max = 12s;
    RunawayThreads threads;
    const SteadyTime began = real_clock().steady();
    while (ended_.wait_for(500ms) == std::future_status::timeout) {
      if (threads.longest_run() >= run_max)
        exit_at_once(
            "Error: a thread doesn't stop computing or writing, so the program ends without it\n");
      if (deadline > 0s && real_clock().steady() - began - 2min > deadline)
        exit_at_once("Error: the stop has passed its deadline\n");
    }
  });
  if (started) thread_ = *std::move(started);
}

}  // namespace alloy::app
