#include "signals/receiver.h"

#include <thread>

namespace alloy {
namespace {

// Reloads pause a receiver rarely and briefly. Polling saves each batch a check for waiters.
constexpr std::chrono::microseconds door_poll_interval{100};
// A reload pauses a receiver for less than this, unless a single update is slow.
constexpr std::chrono::seconds door_wait_max{1};

thread_local size_t doors_held_by_thread = 0;

}  // namespace

bool ReceiverDoor::hold(std::chrono::steady_clock::time_point deadline) {
  ++doors_held_by_thread;
  marks_ |= held;
  while (!inside_.is_free()) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(door_poll_interval);
  }
  return true;
}

bool ReceiverDoor::release() {
  --doors_held_by_thread;
  return (marks_.fetch_and(closed) & held) != 0;
}

bool ReceiverDoor::is_holding_thread() { return doors_held_by_thread > 0; }

void ReceiverDoor::wait_for_release() {
  const auto deadline = std::chrono::steady_clock::now() + door_wait_max;
  while ((marks_ & held) != 0) {
    std::this_thread::sleep_for(door_poll_interval);
    if (std::chrono::steady_clock::now() >= deadline) marks_ &= closed;
  }
}

}  // namespace alloy
