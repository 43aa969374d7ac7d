// Knows the sources that read logs, and lets a load pause them. A reader checks where its lines go
// and then passes them on, so no component may change between these two steps.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

// This is a thread-safe service.
class LogReaders {
 public:
  // Returns when the batches that are under way have arrived, or after 5 s. Readers wait while
  // the result lives, but at most 10 s, since a change may hang.
  [[nodiscard]] std::shared_ptr<void> pause();
  bool is_paused() const;

  // A reader holds this object from before it checks is_paused() until its batch is passed on.
  class Passing {
   public:
    explicit Passing(LogReaders* readers) : readers_(readers) {
      if (readers_ != nullptr) ++readers_->passing_;
    }
    ~Passing() {
      if (readers_ != nullptr) --readers_->passing_;
    }
    Passing(const Passing&) = delete;
    Passing& operator=(const Passing&) = delete;

   private:
    LogReaders* const readers_;  // Null if there is no LogReaders service.
  };

  // While the result lives, announce_load() calls `listener`, which must not call back. It returns
  // whether its source has caught up with the last load, and announce_load() whether all have.
  [[nodiscard]] std::shared_ptr<void> before_loads(std::function<bool()> listener);
  bool announce_load();
  // Waits up to 10 s for all sources to catch up. A source would otherwise merge two loads, and
  // keep a target that the second removes under the tenant that the first gave it.
  static Task<> await_last_load(LogReaders* readers, StopToken stop);

  // Counts Docker log sources. Only they need short-lived containers; a scrape would be too late.
  std::atomic<int> docker_sources = 0;

 private:
  std::atomic<int> passing_ = 0;
  std::atomic<int> pauses_ = 0;
  std::atomic<SteadyTime> paused_at_;
  Mutex mutex_;
  std::map<uint64_t, std::function<bool()>> listeners_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy
