// Wakes a sleeping coroutine from any thread.
#pragma once

#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

class WakeSignal {
 public:
  void notify() {
    const MutexLock lock(mutex_);
    notified_.request_stop();
  }

  // Returns a token that every later notify() stops. Take it before you look for work and sleep
  // with it afterwards, so that no notification in between is missed. Only one coroutine may sleep.
  StopToken listen() {
    const MutexLock lock(mutex_);
    notified_ = StopSource();
    return notified_.get_token();
  }

 private:
  Mutex mutex_;
  StopSource notified_ GUARDED_BY(mutex_){std::nostopstate};
};

}  // namespace alloy
