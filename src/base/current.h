// Holds settings that can be replaced while other threads use them.
#pragma once

#include <memory>
#include <utility>

#include "base/mutex.h"

namespace alloy {

// This class is thread-safe.
template <class T>
class Current {
 public:
  // Returns the latest value, or null. The returned value stays valid after a later set().
  std::shared_ptr<const T> get() const {
    const MutexLock lock(mutex_);
    return value_;
  }
  void set(std::shared_ptr<const T> next) {
    const MutexLock lock(mutex_);
    value_.swap(next);  // The old value is destroyed after the lock is released.
  }

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const T> value_ GUARDED_BY(mutex_);
};

}  // namespace alloy
