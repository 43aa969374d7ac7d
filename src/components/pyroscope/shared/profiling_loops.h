// Loops that profile: one for each target or process, as long as it is wanted.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy::pyroscope {

// A loop has `static Task<> run(std::shared_ptr<Loop>, StopToken)` and end(). All methods but
// for_each() must be called on the component's strand.
template <class Key, class Loop>
class ProfilingLoops {
  using Loops = std::map<Key, std::shared_ptr<Loop>>;

 public:
  explicit ProfilingLoops(AnyExecutor executor) : tasks_(std::move(executor)) {}

  // Selects the profiling loops anew: those not named while this object lives end when it is
  // destroyed.
  class Choice {
   public:
    explicit Choice(ProfilingLoops& loops) : loops_(loops), lock_(loops.mutex_) {
      std::swap(before_, loops_.loops_);
    }
    ~Choice() {
      for (const auto& [key, loop] : before_) loop->end();
    }
    Choice(const Choice&) = delete;
    Choice& operator=(const Choice&) = delete;

    bool has(const Key& key) const {
      loops_.mutex_.assume_held();
      return loops_.loops_.contains(key);
    }
    // Returns the running loop with this key, or null.
    Loop* keep(const Key& key) {
      loops_.mutex_.assume_held();
      auto known = before_.extract(key);
      if (known.empty()) return nullptr;
      return loops_.loops_.insert(std::move(known)).position->second.get();
    }
    // Ends the loop that keep() has returned, so that another one can take its place.
    void drop(const Key& key) {
      loops_.mutex_.assume_held();
      if (auto kept = loops_.loops_.extract(key); !kept.empty()) kept.mapped()->end();
    }
    void add(const Key& key, std::shared_ptr<Loop> loop) {
      loops_.mutex_.assume_held();
      if (loops_.is_running_) loops_.spawn(loop);
      loops_.loops_.emplace(key, std::move(loop));
    }

   private:
    ProfilingLoops& loops_;
    const MutexLock lock_;  // The compiler doesn't follow a lock that is a member.
    Loops before_;
  };

  void start() {
    stop_ = StopSource();
    is_running_ = true;
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) spawn(loop);
  }
  Task<> stop() {
    is_running_ = false;
    stop_.request_stop();
    co_await tasks_.join();
  }

  size_t size() const {
    const MutexLock lock(mutex_);
    return loops_.size();
  }
  // This method is thread-safe.
  template <class Visit>
  void for_each(const Visit& visit) const {
    const MutexLock lock(mutex_);
    for (const auto& [key, loop] : loops_) visit(key, *loop);
  }

 private:
  void spawn(const std::shared_ptr<Loop>& loop) {
    tasks_.spawn(Loop::run(loop, stop_.get_token()));
  }

  bool is_running_ = false;
  StopSource stop_;
  TaskGroup tasks_;
  mutable Mutex mutex_;
  Loops loops_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope
