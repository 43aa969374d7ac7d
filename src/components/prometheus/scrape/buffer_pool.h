// Large buffers that scrapes borrow one after another, so that there are as many as scrapes run at
// once, not as many as targets. What is kept follows what was needed in the last minutes.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::prometheus::scrape {

// The used size of a buffer and its allocated memory. Each type of buffer has these two functions.
inline size_t used_bytes(const std::string& text) { return text.size(); }
inline size_t held_bytes(const std::string& text) { return text.capacity(); }

template <class T>
class BufferPool {
 public:
  // Returns its buffer when destroyed; the pool must outlive it.
  class Lease {
   public:
    Lease(BufferPool& pool, std::unique_ptr<T> buffer) : pool_(&pool), buffer_(std::move(buffer)) {}
    Lease(Lease&&) noexcept = default;
    Lease& operator=(Lease&&) = delete;
    ~Lease() {
      if (buffer_) pool_->put_back(std::move(buffer_));
    }
    T& operator*() const { return *buffer_; }
    T* operator->() const { return buffer_.get(); }

   private:
    BufferPool* pool_;
    std::unique_ptr<T> buffer_;
  };

  // Keeps at most `kept_max` buffers that nobody uses.
  BufferPool(size_t kept_max, Clock& clock) : kept_max_(kept_max), clock_(clock) {}

  Lease borrow() {
    const MutexLock lock(mutex_);
    if (free_.empty()) return {*this, std::make_unique<T>()};
    // The buffer that this thread has used last is probably still in the cache of its core.
    const auto own =
        std::ranges::find(free_.rbegin(), free_.rend(), std::this_thread::get_id(), &Free::user);
    const auto chosen = std::prev(own != free_.rend() ? own.base() : free_.end());
    std::unique_ptr<T> buffer = std::move(chosen->buffer);
    free_.erase(chosen);
    return {*this, std::move(buffer)};
  }

  // Frees the buffer memory that wasn't needed lately. It is called periodically.
  void tidy() {
    const MutexLock lock(mutex_);
    turn_period();
    shrink();
  }
  // Returns the memory of all unused buffers.
  size_t held() {
    const MutexLock lock(mutex_);
    return sum();
  }

 private:
  struct Free {
    std::unique_ptr<T> buffer;
    std::thread::id user;
  };

  static constexpr Duration period = 2min;
  static constexpr size_t always_kept_bytes = 8 << 20;

  void put_back(std::unique_ptr<T> buffer) {
    const MutexLock lock(mutex_);
    turn_period();
    largest_ = std::max(largest_, used_bytes(*buffer));
    if (free_.size() < kept_max_) free_.push_back({std::move(buffer), std::this_thread::get_id()});
    shrink();
  }

  void turn_period() REQUIRES(mutex_) {
    const SteadyTime now = clock_.steady();
    if (now - period_begin_ < period) return;
    // After two or more idle periods, the earlier demand no longer counts.
    largest_before_ = now - period_begin_ < 2 * period ? largest_ : 0;
    largest_ = 0;
    period_begin_ = now;
  }

  size_t sum() const REQUIRES(mutex_) {
    size_t bytes = 0;
    for (const Free& one : free_) bytes += held_bytes(*one.buffer);
    return bytes;
  }

  void shrink() REQUIRES(mutex_) {
    // A buffer that has grown may have up to twice the capacity that it needs.
    const size_t most = std::max(always_kept_bytes, 2 * std::max(largest_, largest_before_));
    while (sum() > most) {
      free_.erase(std::ranges::max_element(
          free_, {}, [](const Free& one) { return held_bytes(*one.buffer); }));
    }
  }

  const size_t kept_max_;
  Clock& clock_;
  Mutex mutex_;
  std::vector<Free> free_ GUARDED_BY(mutex_);
  SteadyTime period_begin_ GUARDED_BY(mutex_){};
  size_t largest_ GUARDED_BY(mutex_) = 0;  // The peak buffer use in this period.
  size_t largest_before_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::prometheus::scrape
