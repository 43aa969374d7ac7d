#include "base/memory/memory_turn.h"

#include <chrono>
#include <optional>

#include "base/mutex.h"
#include "base/system/thread_time.h"

namespace alloy {
namespace {

// A thread that has a turn may need a lock that a waiting one holds. So the first in line goes on
// if nothing has changed for this long, unless the last thread that got a turn is still computing.
constexpr std::chrono::seconds turn_timeout{2};
constexpr Duration computing_min = std::chrono::milliseconds(100);

struct TurnState {
  Mutex mutex;
  ConditionVariable changed;
  uint64_t bytes GUARDED_BY(mutex) = 0;  // Threads that wait don't count.
  uint64_t next_number GUARDED_BY(mutex) = 0;
  uint64_t first_in_line GUARDED_BY(mutex) = 0;
  std::optional<clockid_t> last_holder GUARDED_BY(mutex);

  Duration time_of_last_holder() const REQUIRES(mutex) {
    return last_holder ? cpu_time_of_thread(*last_holder) : Duration::zero();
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
  // Two threads that both ask for a further turn would otherwise wait for each other.
  turns.bytes -= bytes_of_thread;
  if (bytes_of_thread > 0) turns.changed.notify_all();
  bytes_of_thread += bytes_;
  const uint64_t number = turns.next_number++;
  bool is_stuck = false;
  while (number != turns.first_in_line ||
         (!is_stuck && turns.bytes > 0 && turns.bytes + bytes_of_thread > need.room_bytes)) {
    const bool was_first = number == turns.first_in_line;
    const auto deadline = std::chrono::steady_clock::now() + turn_timeout;
    const Duration computed = turns.time_of_last_holder();
    is_stuck = !turns.changed.wait_until(turns.mutex, deadline) && was_first &&
               turns.time_of_last_holder() - computed < computing_min;
  }
  turns.last_holder = cpu_clock_of_thread();
  ++turns.first_in_line;
  turns.bytes += bytes_of_thread;
  turns.changed.notify_all();
}

MemoryTurn::~MemoryTurn() {
  TurnState& turns = turn_state();
  const MutexLock lock(turns.mutex);
  bytes_of_thread -= bytes_;
  turns.bytes -= bytes_;
  if (bytes_of_thread == 0 && turns.last_holder == cpu_clock_of_thread()) turns.last_holder.reset();
  turns.changed.notify_all();
}

}  // namespace alloy
