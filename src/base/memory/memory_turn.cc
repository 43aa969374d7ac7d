#include "base/memory/memory_turn.h"

#include <chrono>
#include <vector>

#include "base/mutex.h"
#include "base/system/thread_time.h"

namespace alloy {
namespace {

// A thread that has a turn may need a lock that a waiting one holds. So the first in line goes on
// if nothing has changed for this long, unless a thread that has a turn is still computing.
constexpr std::chrono::seconds turn_timeout{2};
constexpr Duration computing_min = std::chrono::milliseconds(100);

struct TurnState {
  Mutex mutex;
  ConditionVariable changed;
  uint64_t bytes GUARDED_BY(mutex) = 0;  // The memory that all threads have reserved.
  uint64_t next_number GUARDED_BY(mutex) = 0;
  uint64_t first_in_line GUARDED_BY(mutex) = 0;
  std::vector<clockid_t> threads GUARDED_BY(mutex);  // Threads that hold or await a turn.

  Duration time_of_threads() const REQUIRES(mutex) {
    Duration sum{};
    for (const clockid_t thread : threads) sum += cpu_time_of_thread(thread);
    return sum;
  }
};

// Threads of the pool may still be at work while the program exits, so it is never destroyed.
TurnState& turn_state() {
  static TurnState* const turns = new TurnState;
  return *turns;
}

constinit thread_local uint64_t bytes_of_thread = 0;

}  // namespace

MemoryTurn::MemoryTurn(Need need) : bytes_(need.bytes) {
  TurnState& turns = turn_state();
  const MutexLock lock(turns.mutex);
  if (bytes_of_thread == 0) turns.threads.push_back(cpu_clock_of_thread());
  // Release this thread's reservation while it waits, or two threads asking for more deadlock.
  turns.bytes -= bytes_of_thread;
  if (bytes_of_thread > 0) turns.changed.notify_all();
  bytes_of_thread += bytes_;
  const uint64_t number = turns.next_number++;
  bool is_stuck = false;
  while (number != turns.first_in_line ||
         (!is_stuck && turns.bytes > 0 && turns.bytes + bytes_of_thread > need.room_bytes)) {
    const bool was_first = number == turns.first_in_line;
    const auto deadline = std::chrono::steady_clock::now() + turn_timeout;
    const Duration computed = turns.time_of_threads();
    is_stuck = !turns.changed.wait_until(turns.mutex, deadline) && was_first &&
               turns.time_of_threads() - computed < computing_min;
  }
  ++turns.first_in_line;
  turns.bytes += bytes_of_thread;
  turns.changed.notify_all();
}

MemoryTurn::~MemoryTurn() {
  TurnState& turns = turn_state();
  const MutexLock lock(turns.mutex);
  bytes_of_thread -= bytes_;
  turns.bytes -= bytes_;
  if (bytes_of_thread == 0) std::erase(turns.threads, cpu_clock_of_thread());
  turns.changed.notify_all();
}

}  // namespace alloy
