// A mutex whose use the compiler checks (-Wthread-safety):
//
//   Mutex mutex_;
//   size_t bytes_ GUARDED_BY(mutex_) = 0;
//   void trim() REQUIRES(mutex_);
//
// Touching `bytes_` or calling trim() without a MutexLock doesn't compile.
#pragma once

#include <mutex>

#ifdef __clang__
#define THREAD_ANNOTATION(annotation) __attribute__((annotation))
#else
#define THREAD_ANNOTATION(annotation)
#endif

#define GUARDED_BY(mutex) THREAD_ANNOTATION(guarded_by(mutex))
#define REQUIRES(mutex) THREAD_ANNOTATION(requires_capability(mutex))
#define EXCLUDES(mutex) THREAD_ANNOTATION(locks_excluded(mutex))

namespace alloy {

class THREAD_ANNOTATION(capability("mutex")) Mutex {
 public:
  void lock() THREAD_ANNOTATION(acquire_capability()) { mutex_.lock(); }
  void unlock() THREAD_ANNOTATION(release_capability()) { mutex_.unlock(); }
  // For lambdas that run under the lock, which the compiler can't see.
  void assume_held() const THREAD_ANNOTATION(assert_capability()) {}

 private:
  std::mutex mutex_;
};

// Holds a mutex until the end of its scope, or until unlock().
class THREAD_ANNOTATION(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) THREAD_ANNOTATION(acquire_capability(mutex)) : lock_(mutex) {}
  ~MutexLock() THREAD_ANNOTATION(release_capability()) = default;
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  void lock() THREAD_ANNOTATION(acquire_capability()) { lock_.lock(); }
  void unlock() THREAD_ANNOTATION(release_capability()) { lock_.unlock(); }

 private:
  std::unique_lock<Mutex> lock_;
};

}  // namespace alloy
