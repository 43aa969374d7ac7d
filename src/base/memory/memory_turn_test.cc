#include "base/memory/memory_turn.h"

#include <atomic>
#include <chrono>
#include <latch>
#include <optional>
#include <thread>

#include <doctest/doctest.h>

#include "base/system/thread_time.h"

namespace alloy {

using namespace std::chrono_literals;

TEST_CASE("a MemoryTurn that doesn't fit beside another one waits for its end") {
  std::optional<MemoryTurn> first(std::in_place, MemoryTurn::Need{.bytes = 60, .room_bytes = 100});
  std::latch has_begun(1);
  std::atomic<bool> has_ended = false;
  std::jthread other([&] {
    const auto start = std::chrono::steady_clock::now();
    has_begun.count_down();
    const MemoryTurn second({.bytes = 41, .room_bytes = 100});
    // On a busy machine, the wait may time out.
    CHECK((has_ended || std::chrono::steady_clock::now() - start >= 2s));
  });
  has_begun.wait();
  std::this_thread::sleep_for(20ms);  // This gives the other thread time to go on wrongly.
  has_ended = true;
  first.reset();
}

TEST_CASE("the wait for a MemoryTurn doesn't time out while its holder computes") {
  constexpr MemoryTurn::Need small = {.bytes = 1, .room_bytes = 2};
  std::optional<MemoryTurn> first(std::in_place, small);
  std::atomic<bool> has_ended = false;
  std::atomic<bool> has_overtaken = false;
  const Duration before = cpu_time_of_thread();
  const auto start = std::chrono::steady_clock::now();
  std::jthread other([&] {
    const MemoryTurn beside(small);
    const MemoryTurn second(MemoryTurn::exclusive);
    has_overtaken = !has_ended;
  });
  while (std::chrono::steady_clock::now() - start < 2200ms) continue;
  has_ended = true;
  first.reset();
  other.join();
  // A thread that gets hardly any time on a busy machine looks like one that waits.
  CHECK((!has_overtaken || cpu_time_of_thread() - before < 500ms));
}

TEST_CASE("threads that ask for a further MemoryTurn get it one after the other") {
  std::latch both_have_one(2);
  std::atomic<int> inside = 0;
  const auto start = std::chrono::steady_clock::now();
  const auto work = [&] {
    const MemoryTurn shared({.bytes = 50, .room_bytes = 100});
    both_have_one.arrive_and_wait();
    const MemoryTurn further(MemoryTurn::exclusive);
    CHECK((++inside == 1 || std::chrono::steady_clock::now() - start >= 2s));
    std::this_thread::sleep_for(20ms);  // This gives the other thread time to go on wrongly.
    --inside;
  };
  const std::jthread other(work);
  work();
}

}  // namespace alloy
