#include "base/linux/runaway_threads.h"

#include <thread>

#include <doctest/doctest.h>

#include "base/system/thread_time.h"

namespace alloy {
namespace {

void compute_and_wait(Duration computing) {
  const Duration end = cpu_time_of_thread() + computing;
  while (cpu_time_of_thread() < end) continue;
  std::this_thread::sleep_for(1ms);
}

TEST_CASE("a thread runs away although it waits for a moment now and then") {
  RunawayThreads threads;
  Duration longest = threads.longest_run();
  for (int step = 0; step < 20 && longest < 1500ms; ++step) {
    compute_and_wait(1s);
    longest = threads.longest_run();
  }
  CHECK(longest >= 1500ms);
}

TEST_CASE("a thread that works in short steps doesn't run away") {
  RunawayThreads threads;
  (void)threads.longest_run();
  for (int step = 0; step < 50; ++step) compute_and_wait(10ms);
  CHECK(threads.longest_run() < 400ms);
}

}  // namespace
}  // namespace alloy
