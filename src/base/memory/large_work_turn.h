// Keeps senders from working on very large requests at the same time. A request that can't be
// split, such as a single log record, takes several times its size in each exporter.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "base/clock.h"
#include "base/memory/memory_budget.h"

namespace alloy {

// Holds the right to do memory-heavy work. Unlike MemoryTurn, it blocks no thread and may span a
// co_await.
class LargeWorkTurn {
 public:
  // The exclusive right to do large work expires, so nobody waits long for another sender's
  // backend.
  static constexpr Duration length_max = 3s;

  LargeWorkTurn() = default;
  ~LargeWorkTurn() { taken_until_.compare_exchange_strong(own_until_, SteadyTime::min()); }
  LargeWorkTurn(const LargeWorkTurn&) = delete;
  LargeWorkTurn& operator=(const LargeWorkTurn&) = delete;

  // Tells whether a request is large for the memory limit. `memory` is null without a limit.
  static bool is_needed(const MemoryBudget* memory, uint64_t request_bytes) {
    constexpr uint64_t request_bytes_min = 4 << 20;
    return memory != nullptr && memory->limit() > 0 &&
           request_bytes > std::max(memory->limit() / 32, request_bytes_min);
  }
  // Tries to become the one sender that may do large work. Returns false while another one is.
  [[nodiscard]] bool try_take() {
    const SteadyTime now = real_clock().steady();
    SteadyTime until = taken_until_;
    if (until > now || !taken_until_.compare_exchange_strong(until, now + length_max)) return false;
    own_until_ = now + length_max;
    return true;
  }

 private:
  static inline std::atomic<SteadyTime> taken_until_ = SteadyTime::min();
  SteadyTime own_until_ = SteadyTime::max();
};

}  // namespace alloy
