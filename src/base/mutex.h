// Mutexes whose use the compiler checks (-Wthread-safety):
//
//   Mutex mutex_;
//   size_t bytes_ GUARDED_BY(mutex_) = 0;
//   void trim() REQUIRES(mutex_);
//
// Touching `bytes_` or calling trim() without a MutexLock doesn't compile. No other file names the
// mutexes of the standard library (tidy_test).
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <shared_mutex>

#ifdef __clang__
#define THREAD_ANNOTATION(annotation) __attribute__((annotation))
#else
#define THREAD_ANNOTATION(annotation)
#endif

#define GUARDED_BY(mutex) THREAD_ANNOTATION(guarded_by(mutex))
// The pointer itself may be read without the lock, but not the object that it points to.
#define POINTEE_GUARDED_BY(mutex) THREAD_ANNOTATION(pt_guarded_by(mutex))
#define REQUIRES(...) THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
#define REQUIRES_SHARED(mutex) THREAD_ANNOTATION(requires_shared_capability(mutex))
#define EXCLUDES(mutex) THREAD_ANNOTATION(locks_excluded(mutex))
// The function returns with the mutex locked, or unlocks it for its caller.
#define ACQUIRES(mutex) THREAD_ANNOTATION(acquire_capability(mutex))
#define RELEASES(mutex) THREAD_ANNOTATION(release_capability(mutex))

namespace alloy {

class THREAD_ANNOTATION(capability("mutex")) Mutex {
 public:
  void lock() THREAD_ANNOTATION(acquire_capability()) { mutex_.lock(); }
  bool try_lock() THREAD_ANNOTATION(try_acquire_capability(true)) { return mutex_.try_lock(); }
  void unlock() THREAD_ANNOTATION(release_capability()) { mutex_.unlock(); }
  // A lambda that runs under the lock calls this first, since the compiler checks it on its own.
  void assume_held() const THREAD_ANNOTATION(assert_capability()) {}

 private:
  friend class ConditionVariable;
  std::mutex mutex_;
};

// Holds a mutex until the end of its scope, or until unlock().
class THREAD_ANNOTATION(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ACQUIRES(mutex) : lock_(mutex) {}
  // Takes over a mutex that the caller has locked, for example with try_lock().
  MutexLock(Mutex& mutex, std::adopt_lock_t adopt) REQUIRES(mutex) : lock_(mutex, adopt) {}
  // Leaves the mutex unlocked until lock().
  MutexLock(Mutex& mutex, std::defer_lock_t defer) EXCLUDES(mutex) : lock_(mutex, defer) {}
  ~MutexLock() THREAD_ANNOTATION(release_capability()) = default;
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  void lock() THREAD_ANNOTATION(acquire_capability()) { lock_.lock(); }
  void unlock() THREAD_ANNOTATION(release_capability()) { lock_.unlock(); }

 private:
  std::unique_lock<Mutex> lock_;
};

// Holds two mutexes. It can't deadlock with a thread that takes them in the other order.
class THREAD_ANNOTATION(scoped_lockable) MutexPairLock {
 public:
  MutexPairLock(Mutex& one, Mutex& other) ACQUIRES(one) ACQUIRES(other) : lock_(one, other) {}
  ~MutexPairLock() THREAD_ANNOTATION(release_capability()) = default;
  MutexPairLock(const MutexPairLock&) = delete;
  MutexPairLock& operator=(const MutexPairLock&) = delete;

 private:
  std::scoped_lock<Mutex, Mutex> lock_;
};

// A wait can end without a notification, so the caller checks its condition in a loop.
class ConditionVariable {
 public:
  void notify_one() { condition_.notify_one(); }
  void notify_all() { condition_.notify_all(); }

  void wait(Mutex& mutex) REQUIRES(mutex) {
    std::unique_lock lock(mutex.mutex_, std::adopt_lock);
    condition_.wait(lock);
    lock.release();
  }

  // Returns false if the deadline has passed.
  bool wait_until(Mutex& mutex, std::chrono::steady_clock::time_point deadline) REQUIRES(mutex) {
    std::unique_lock lock(mutex.mutex_, std::adopt_lock);
    const std::cv_status status = condition_.wait_until(lock, deadline);
    lock.release();
    return status == std::cv_status::no_timeout;
  }

 private:
  std::condition_variable condition_;
};

// Admits many readers or one writer. Under a ReadLock, guarded members can only be read.
class THREAD_ANNOTATION(capability("mutex")) SharedMutex {
 public:
  // Tells whether nobody holds the mutex at this moment. The caller must not hold it.
  bool is_free() { return std::unique_lock(mutex_, std::try_to_lock).owns_lock(); }

 private:
  friend class ReadLock;
  friend class WriteLock;
  std::shared_mutex mutex_;
};

class THREAD_ANNOTATION(scoped_lockable) ReadLock {
 public:
  explicit ReadLock(SharedMutex& mutex) THREAD_ANNOTATION(acquire_shared_capability(mutex))
      : lock_(mutex.mutex_) {}
  ~ReadLock() THREAD_ANNOTATION(release_capability()) = default;
  ReadLock(const ReadLock&) = delete;
  ReadLock& operator=(const ReadLock&) = delete;

  void unlock() THREAD_ANNOTATION(release_capability()) { lock_.unlock(); }

 private:
  std::shared_lock<std::shared_mutex> lock_;
};

class THREAD_ANNOTATION(scoped_lockable) WriteLock {
 public:
  explicit WriteLock(SharedMutex& mutex) ACQUIRES(mutex) : lock_(mutex.mutex_) {}
  ~WriteLock() THREAD_ANNOTATION(release_capability()) = default;
  WriteLock(const WriteLock&) = delete;
  WriteLock& operator=(const WriteLock&) = delete;

 private:
  std::lock_guard<std::shared_mutex> lock_;
};

// Lets threads do a piece of work one after the other. It guards no member, so there is nothing for
// the compiler to check, and its lock may be returned, be empty or have a timeout.
using SerialMutex = std::timed_mutex;
using SerialLock = std::unique_lock<SerialMutex>;

}  // namespace alloy
