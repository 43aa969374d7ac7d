#include "base/testing/wait_until.h"

#include <thread>

#include "base/clock.h"
#include "base/linux/other_threads.h"

namespace alloy {

bool wait_until(const std::function<bool()>& condition) {
  // The timeout is so long that only a failing test reaches it, however busy the machine is.
  const SteadyTime deadline = real_clock().steady() + 100s;
  while (!condition()) {
    if (real_clock().steady() > deadline) return false;
    std::this_thread::sleep_for(1ms);
  }
  wait_until_other_threads_sleep(1s);
  return true;
}

}  // namespace alloy
