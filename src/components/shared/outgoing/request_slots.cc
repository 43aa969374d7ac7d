#include "components/shared/outgoing/request_slots.h"

#include <utility>

#include "services/stop_either.h"

namespace alloy::outgoing {

void RequestSlots::set_limit(size_t limit) {
  {
    const MutexLock lock(mutex_);
    limit_ = limit;
    admit_returning();
  }
  freed_.notify();
}

size_t RequestSlots::taken() const {
  const MutexLock lock(mutex_);
  return taken_;
}

bool RequestSlots::is_crowded() const {
  const MutexLock lock(mutex_);
  return taken_ > limit_;
}

bool RequestSlots::enter() {
  const MutexLock lock(mutex_);
  is_new_one_waiting_ = taken_ >= limit_ || (!returning_.empty() && !is_new_ones_turn_);
  if (is_new_one_waiting_) return false;
  ++taken_;
  is_new_ones_turn_ = false;
  admit_returning();
  return true;
}

void RequestSlots::enter_at_once() {
  const MutexLock lock(mutex_);
  ++taken_;
}

void RequestSlots::leave() {
  bool is_awaited = false;
  {
    const MutexLock lock(mutex_);
    ASSERT(taken_ > 0);
    --taken_;
    admit_returning();
    is_awaited = is_new_one_waiting_;
  }
  if (is_awaited) freed_.notify();
}

// New requests and those that come back take turns, if there are both.
void RequestSlots::admit_returning() {
  while (!returning_.empty() && taken_ < limit_ && !(is_new_one_waiting_ && is_new_ones_turn_)) {
    ++taken_;
    is_new_ones_turn_ = true;
    returning_.front()->has_place = true;
    returning_.front()->entered.notify();
    returning_.pop_front();
  }
}

Task<> RequestSlots::pause(Clock& clock, SteadyTime until, StopToken stop) {
  StopToken is_over;
  {
    const MutexLock lock(mutex_);
    ++pausing_;
    is_over = pause_over_.get_token();
  }
  const EitherStop either(is_over, stop);
  co_await clock.sleep_until(until, either.token());
  const MutexLock lock(mutex_);
  --pausing_;
}

void RequestSlots::note_delivery() {
  StopSource over(std::nostopstate);
  {
    const MutexLock lock(mutex_);
    if (pausing_ == 0) return;
    over = std::exchange(pause_over_, StopSource());
  }
  over.request_stop();
}

Task<bool> RequestSlots::come_back(StopToken stop) {
  Returning self;
  {
    const MutexLock lock(mutex_);
    returning_.push_back(&self);
    admit_returning();
  }
  for (;;) {
    const Wake wake = co_await self.entered.wait(stop);
    const MutexLock lock(mutex_);
    if (self.has_place) co_return true;
    if (wake != Wake::stopped) continue;
    std::erase(returning_, &self);
    co_return false;
  }
}

}  // namespace alloy::outgoing
