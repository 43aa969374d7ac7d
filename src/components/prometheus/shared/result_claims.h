// Tells the aggregations of one program which of them has last sent a result to a receiver.
#pragma once

#include <map>
#include <memory>
#include <unordered_map>

#include "base/mutex.h"

namespace alloy::prometheus {

// The class is thread-safe.
class ResultClaims {
 public:
  struct Claim {
    const void* writer = nullptr;
    int64_t time_ms = 0;  // The timestamp of its last sample.
  };
  struct OfReceiver {
    Mutex mutex;
    std::unordered_map<uint64_t, Claim> claims GUARDED_BY(mutex);  // The key is a series' uid.
    int64_t swept_ms GUARDED_BY(mutex) = 0;
  };

  // All who send to the receiver share the result, and nobody else has a share in it.
  std::shared_ptr<OfReceiver> of(const void* receiver) {
    const MutexLock lock(mutex_);
    std::erase_if(receivers_, [](const auto& entry) { return entry.second.expired(); });
    std::shared_ptr<OfReceiver> known = receivers_[receiver].lock();
    if (!known) receivers_[receiver] = known = std::make_shared<OfReceiver>();
    return known;
  }

 private:
  Mutex mutex_;
  std::map<const void*, std::weak_ptr<OfReceiver>> receivers_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus
