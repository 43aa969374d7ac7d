// Caches a result that is expensive to compute and that many viewers ask for.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::pages {

// Callers share a result for at least a second, and longer if it is slow to compute, so that
// computing takes at most 1 % of a core. Thread-safe.
template <class Found>
class SharedLook {
 public:
  SharedLook(Clock& clock, std::function<Found()> find) : clock_(clock), find_(std::move(find)) {}

  std::shared_ptr<const Found> look() {
    const MutexLock lock(mutex_);
    const SteadyTime now = clock_.steady();
    if (last_ == nullptr || now >= stale_at_) {
      last_ = std::make_shared<const Found>(find_());
      const SteadyTime end = clock_.steady();
      stale_at_ = end + std::clamp<Duration>(rest_factor * (end - now), fresh_min, fresh_max);
    }
    return last_;
  }

  // Frees a stale result, since nobody may ever ask again.
  void tidy() {
    const MutexLock lock(mutex_);
    if (clock_.steady() >= stale_at_) last_ = nullptr;
  }

 private:
  static constexpr Duration fresh_min = std::chrono::seconds(1);
  // The cache time is capped: the machine may only have been busy, and stale results mislead.
  static constexpr Duration fresh_max = std::chrono::seconds(10);
  static constexpr int rest_factor = 100;

  Clock& clock_;
  const std::function<Found()> find_;
  Mutex mutex_;
  std::shared_ptr<const Found> last_ GUARDED_BY(mutex_);
  SteadyTime stale_at_ GUARDED_BY(mutex_){};
};

}  // namespace alloy::pages
