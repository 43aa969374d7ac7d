// Decides how many targets a component accepts. Each target permanently uses memory, so those that
// don't fit under the memory limit wait.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/clock.h"
#include "base/memory/headroom.h"
#include "base/memory/memory_limit.h"

namespace alloy {

// This class isn't thread-safe.
class TargetRoom {
 public:
  // The time that newly added targets need to allocate their memory.
  static constexpr Duration pass_pause = 1s;

  explicit TargetRoom(size_t target_bytes) : target_bytes_(target_bytes) {}

  // Remembers this number of targets, so that new ones can replace those that end.
  void keep_places(size_t present) { most_ = std::max(most_, present); }
  size_t places() const { return most_; }
  // Begins a pass over all wanted targets. The component already has `present` ones.
  void begin(size_t present) {
    keep_places(present);
    free_ = free_beside(present);
    waiting_ = 0;
  }
  // Admits fewer further targets if those admitted so far took more memory than expected.
  void look_again(size_t present) {
    if (free_ > 0) free_ = std::min(free_, free_beside(present));
  }
  // Tells whether there is memory for one more target in this round.
  [[nodiscard]] bool admit() {
    if (free_ == 0) {
      ++waiting_;
      return false;
    }
    --free_;
    return true;
  }
  size_t waiting() const { return waiting_; }
  bool has_room(size_t present) const { return free_beside(present) > 0; }
  // Tells whether memory suffices for enough waiting targets to justify scanning all of them.
  bool is_worth_a_pass(size_t present) const {
    return waiting_ > 0 && free_beside(present) >= std::min(waiting_, 1 + present / 32);
  }

  // Calls `pass` if enough memory is free for waiting targets, and otherwise `count_missed` once
  // per `interval`. Returns when to call this function again.
  template <class Pass, class Count>
  SteadyTime look_after_waiting(const Clock& clock, size_t present, Duration interval, Pass pass,
                                Count count_missed) {
    if (waiting_ == 0) return SteadyTime::max();
    const SteadyTime now = clock.steady();
    if (now < next_pass_) return next_pass_;
    if (is_worth_a_pass(present)) {
      pass();
    } else if (now >= next_count_) {
      next_count_ = now + interval;
      count_missed(waiting_);
    }
    return next_pass_ = clock.steady() + pass_pause;
  }

 private:
  // A few targets, and those that replace others, are always admitted. Further ones may take only
  // half of the free memory per update, since other components see the same memory.
  size_t free_beside(size_t present) const {
    const uint64_t limit = program_memory_limit();
    if (limit == 0) return SIZE_MAX;
    const size_t granted = std::max<size_t>(most_, limit / 32 / target_bytes_);
    const uint64_t bytes_max =
        std::min(limit / 100 * 85, limit - std::min(limit, Headroom::total_bytes()));
    const uint64_t free_bytes = bytes_max - std::min(bytes_max, resident_bytes());
    return std::max<size_t>(granted - std::min(granted, present), free_bytes / 2 / target_bytes_);
  }

  size_t target_bytes_;
  size_t most_ = 0;  // The largest number of targets that the component has had.
  size_t free_ = 0;
  size_t waiting_ = 0;
  SteadyTime next_pass_{};
  SteadyTime next_count_{};
};

}  // namespace alloy
