#include "app/stop_watchdog.h"

#include <cstdio>
#include <cstdlib>

#include "base/linux/runaway_threads.h"
#include "base/system/thread.h"

namespace alloy::app {

StopWatchdog::~StopWatchdog() {
  end_.set_value();
  if (thread_.joinable()) thread_.join();
}

void StopWatchdog::start() {
  if (thread_.joinable()) return;
  auto started = start_thread([this] {
    // By then, a CrashNote has blamed the request that the thread works on.
    constexpr Duration run_max = 12s;
    RunawayThreads threads;
    while (ended_.wait_for(500ms) == std::future_status::timeout) {
      if (threads.longest_run() < run_max) continue;
      // The stuck thread may hold the lock of the log.
      (void)std::fputs("Error: a thread doesn't stop computing, so the program ends without it\n",
                       stderr);
      std::_Exit(1);
    }
  });
  if (started) thread_ = *std::move(started);
}

}  // namespace alloy::app
