#include "base/linux/other_threads.h"

#include <atomic>
#include <future>
#include <thread>

#include <doctest/doctest.h>

#include "base/clock.h"

namespace alloy {

TEST_CASE("a thread that computes doesn't count as asleep, and one that waits does") {
  std::atomic<int> step = 0;
  std::promise<void> end;
  std::thread other([&] {
    step = 1;
    while (step != 2) continue;
    step = 3;
    end.get_future().wait();
  });
  while (step != 1) std::this_thread::yield();
  CHECK_FALSE(wait_until_other_threads_sleep(20ms));
  step = 2;
  CHECK(wait_until_other_threads_sleep(100s));
  CHECK(step == 3);
  end.set_value();
  other.join();
}

}  // namespace alloy
