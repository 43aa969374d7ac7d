// Recognises a request that a client sends again after a refusal. The source then offers it with
// the same delivery, so no output takes it twice and no stage works on it twice.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::incoming {

// The class is thread-safe. A key is a hash of a request's content and of its sender.
class RetriedRequests {
 public:
  // Clients that never come back leave their requests behind, so the oldest are forgotten.
  static constexpr size_t requests_max = 10'000;

  // While no request is remembered, a source needn't calculate request keys.
  bool is_empty() const { return is_empty_; }
  // Returns the state that was kept for the request, or null, and forgets it.
  std::shared_ptr<void> take(uint64_t key);
  // `bytes` is the size of the copies that components may keep for as long as `state` lives.
  void keep(uint64_t key, std::shared_ptr<void> state, size_t bytes);
  // Forgets old requests; a source calls this while memory is short. Recent requests stay, since
  // the shortage also causes refusals, whose clients may still retry.
  void forget_abandoned();

 private:
  struct Request {
    uint64_t key = 0;
    std::shared_ptr<void> state;
    size_t bytes = 0;
    SteadyTime kept_at;
  };
  using Requests = std::map<uint64_t, Request>;  // Older requests have lower keys.

  // Destroy `forgotten` without the lock, since destroying a Delivery runs its callback.
  void forget(Requests::iterator request, Requests& forgotten) REQUIRES(mutex_);
  void forget_old(Requests& forgotten, Duration age_max = std::chrono::minutes(10))
      REQUIRES(mutex_);

  Mutex mutex_;
  Requests requests_ GUARDED_BY(mutex_);
  std::map<uint64_t, uint64_t> numbers_by_key_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  std::atomic<bool> is_empty_ = true;
};

}  // namespace alloy::incoming
