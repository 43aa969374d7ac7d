// Something that takes time to find out, and that many look at.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::pages {

// All who look within a second or more share what was found: longer if it takes long to find out,
// so that looking takes no more than a hundredth of a core. From any thread.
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

  // Frees what is no longer good: nobody may ever look again.
  void tidy() {
    const MutexLock lock(mutex_);
    if (clock_.steady() >= stale_at_) last_ = nullptr;
  }

 private:
  static constexpr Duration fresh_min = std::chrono::seconds(1);
  // It may also have taken long because the machine was busy, and old news mislead.
  static constexpr Duration fresh_max = std::chrono::seconds(10);
  static constexpr int rest_factor = 100;

  Clock& clock_;
  const std::function<Found()> find_;
  Mutex mutex_;
  std::shared_ptr<const Found> last_ GUARDED_BY(mutex_);
  SteadyTime stale_at_ GUARDED_BY(mutex_){};
};

}  // namespace alloy::pages
