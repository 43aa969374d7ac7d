// A lock for coroutines: one writer, or any number of readers, in the order in which they came.
#pragma once

#include <deque>
#include <memory>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy::runtime {

class AsyncLock {
 public:
  enum class Mode : unsigned char { shared, exclusive };

  // The lock is held until the last copy of the Hold is destroyed.
  using Hold = std::shared_ptr<void>;

  // Waits until it is this caller's turn. The lock must outlive the hold.
  Task<Hold> lock(Mode mode);

 private:
  struct Waiter {
    Mode mode;
    Event ready;
  };
  bool may_enter(Mode mode) const REQUIRES(mutex_);
  void enter(Mode mode) REQUIRES(mutex_);
  void leave(Mode mode);
  Hold make_hold(Mode mode);

  Mutex mutex_;
  size_t readers_ GUARDED_BY(mutex_) = 0;
  bool writing_ GUARDED_BY(mutex_) = false;
  std::deque<std::shared_ptr<Waiter>> waiting_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
