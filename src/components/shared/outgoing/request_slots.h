// The slots of requests under way to a backend, of which there are only so many.
//
// A request that failed gives its slot to others while it waits for its next attempt. Otherwise, a
// few requests that the backend never takes would hold up everything behind them.
#pragma once

#include <deque>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/task.h"

namespace alloy::outgoing {

// From any thread.
class RequestSlots {
 public:
  // `freed` is notified when new requests may get a slot again.
  explicit RequestSlots(Event& freed) : freed_(freed) {}

  void set_limit(size_t limit);
  size_t taken() const;
  // Tells whether the limit has fallen below the number of slots that are taken.
  bool is_crowded() const;

  // Takes a slot for a new request. If there is none, the request gets its turn before a second
  // one of those that come back.
  bool enter();
  // Takes a slot in any case, even beyond the limit.
  void enter_at_once();
  void leave();

  // Waits after a failure, with the slot: as long as the backend takes nothing, its next requests
  // would fail as well. Returns earlier once it has taken another request.
  Task<> pause(Clock& clock, SteadyTime until, StopToken stop);
  // The backend has taken a request.
  void note_delivery();
  // Waits for a slot for a request that has left its own. False: it was asked to stop before.
  Task<bool> come_back(StopToken stop);

 private:
  struct Returning {
    Event entered;
    bool has_place = false;
  };
  void admit_returning() REQUIRES(mutex_);

  Event& freed_;
  mutable Mutex mutex_;
  size_t limit_ GUARDED_BY(mutex_) = 1;
  size_t taken_ GUARDED_BY(mutex_) = 0;
  // Each is owned by its call of come_back().
  std::deque<Returning*> returning_ GUARDED_BY(mutex_);
  bool is_new_one_waiting_ GUARDED_BY(mutex_) = false;
  bool is_new_ones_turn_ GUARDED_BY(mutex_) = true;
  size_t pausing_ GUARDED_BY(mutex_) = 0;
  StopSource pause_over_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing
