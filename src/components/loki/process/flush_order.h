// Keeps the lines that a timer releases in order with the batches before and after them. Lines pass
// the stages under a lock but go on without it, so a flush could overtake a batch, or be overtaken.
#pragma once

#include <chrono>
#include <cstddef>

#include "base/mutex.h"

namespace alloy::loki::process {

// Batches may run concurrently, but a flush runs alone. This class is thread-safe.
class FlushOrder {
 public:
  enum class Kind : unsigned char { batch, flush };

  // This lock is held while stages and receivers run, and must not live across a co_await.
  class Turn {
   public:
    Turn(FlushOrder& order, Kind kind) : order_(order), kind_(kind) { order_.begin(kind_); }
    ~Turn() { order_.end(kind_); }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

   private:
    FlushOrder& order_;
    const Kind kind_;
  };

 private:
  // Flushes and batches stop waiting for each other after this time, since they might deadlock.
  static constexpr std::chrono::seconds wait_max{2};

  void begin(Kind kind) {
    const MutexLock lock(mutex_);
    if (kind == Kind::flush) ++flushes_;
    wait_for_none(kind == Kind::flush ? batches_ : flushes_);
    if (kind == Kind::batch) ++batches_;
  }
  void end(Kind kind) {
    const MutexLock lock(mutex_);
    if (--(kind == Kind::flush ? flushes_ : batches_) == 0) ended_.notify_all();
  }
  void wait_for_none(const size_t& count) REQUIRES(mutex_) {
    if (count == 0) return;
    const auto deadline = std::chrono::steady_clock::now() + wait_max;
    while (count > 0 && ended_.wait_until(mutex_, deadline)) continue;
  }

  Mutex mutex_;
  ConditionVariable ended_;
  size_t batches_ GUARDED_BY(mutex_) = 0;
  size_t flushes_ GUARDED_BY(mutex_) = 0;  // Includes waiting flushes, so they can't starve.
};

}  // namespace alloy::loki::process
