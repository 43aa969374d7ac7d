// Lets the reader of a body slow down its sender. While the throttle is closed, nothing is read
// from the connection, and the peer has to wait.
#pragma once

#include <functional>

#include "base/mutex.h"

namespace alloy::net {

// This class is thread-safe. It serves one request at a time.
class Throttle {
 public:
  // If hundreds of bodies may be held back at once, each gets small buffers under a memory limit.
  enum class Bodies : unsigned char { few, hundreds };
  explicit Throttle(Bodies bodies = Bodies::few) : bodies_(bodies) {}

  bool is_one_of_hundreds() const { return bodies_ == Bodies::hundreds; }
  void close() {
    const MutexLock lock(mutex_);
    is_closed_ = true;
  }
  void open() {
    const MutexLock lock(mutex_);
    if (!is_closed_) return;
    is_closed_ = false;
    if (resume_) resume_();
  }
  bool is_closed() const {
    const MutexLock lock(mutex_);
    return is_closed_;
  }
  // Sets a callback, or null, for when the throttle opens. It must not block or call the throttle.
  void set_resume(std::function<void()> resume) {
    const MutexLock lock(mutex_);
    resume_ = std::move(resume);
  }

 private:
  const Bodies bodies_;
  mutable Mutex mutex_;
  bool is_closed_ GUARDED_BY(mutex_) = false;
  std::function<void()> resume_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net
