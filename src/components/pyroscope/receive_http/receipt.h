// Tracks the profiles of one request, so that its client gets the right response.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "base/task.h"
#include "signals/delivery.h"

namespace alloy::pyroscope::receive_http {

class Receipt {
 public:
  // Returns the delivery for one batch of the request.
  static DeliveryPointer expect(const std::shared_ptr<Receipt>& self) {
    const MutexLock lock(self->mutex_);
    ++self->expected_;
    return Delivery::create(
        [self](const Delivery::Settlement& settlement) { self->settle(settlement); });
  }
  // Waits until all deliveries are settled or the client no longer needs the result.
  static Task<> wait(std::shared_ptr<Receipt> self, StopToken stop) {
    while (!stop.stop_requested() && !self->is_complete()) co_await self->settled_.wait(stop);
  }

  void fail(std::string error) {
    const MutexLock lock(mutex_);
    if (!error_.empty()) error_ += "\n";
    error_ += error.empty() ? "the profile was not delivered" : error;
  }
  // Returns the error message, which is empty if all went well.
  std::string error() const {
    const MutexLock lock(mutex_);
    return error_;
  }
  // Notes that there is no room for the profiles, so that the client may retry.
  void set_full() { is_full_ = true; }
  bool is_full() const { return is_full_; }
  // Returns the variable in which writers store the highest status of the backends; 0 means none.
  const std::shared_ptr<std::atomic<int>>& status() const { return status_; }

 private:
  bool is_complete() const {
    const MutexLock lock(mutex_);
    return expected_ == 0;
  }
  void settle(const Delivery::Settlement& settlement) {
    if (settlement.outcome == Delivery::Outcome::failed) fail(settlement.refusal.message);
    {
      const MutexLock lock(mutex_);
      --expected_;
    }
    settled_.notify();
  }

  const std::shared_ptr<std::atomic<int>> status_ = std::make_shared<std::atomic<int>>(0);
  std::atomic<bool> is_full_ = false;
  Event settled_;
  mutable Mutex mutex_;
  size_t expected_ GUARDED_BY(mutex_) = 0;
  std::string error_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope::receive_http
