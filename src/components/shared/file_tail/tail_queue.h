// Schedules the reading of many targets on a few threads, either at once when their files have
// changed, or after a delay.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "components/shared/file_tail/mounts/mount_watch.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {

class TailQueue {
 public:
  // `on_over` is called with each target that has ended for good, on any thread. Files on
  // unresponsive mounts aren't read.
  TailQueue(Executor& executor, Clock& clock, MountWatch& mounts,
            std::function<void(const std::shared_ptr<Tail>&)> on_over);

  // Schedules the target for reading as soon as possible. It may be called from any thread.
  void wake(std::shared_ptr<Tail> tail);
  // Runs the workers until asked to stop.
  Task<> run(StopToken stop);

 private:
  // Only one worker reads a target at a time. A target that is woken meanwhile is queued again.
  enum class State : unsigned char { resting, queued, working, woken };
  struct Place {
    State state = State::resting;
    std::optional<std::multimap<SteadyTime, std::shared_ptr<Tail>>::iterator> alarm;
  };
  struct Worker {
    Event wake;
    ReadBuffers buffers;
    bool is_idle = true;
    SteadyTime turn_began;  // The time when the worker began with its latest target.
  };

  Task<> work(Worker* worker, StopToken stop);
  Task<> ring(StopToken stop);
  size_t count_stuck();
  Task<> replace_stuck(TaskGroup* tasks, StopToken stop);
  void wake_locked(std::shared_ptr<Tail> tail) REQUIRES(mutex_);
  void take_turns(Worker& worker);
  std::shared_ptr<Tail> take_next(Worker& worker);
  void put_back(const std::shared_ptr<Tail>& tail, const Tail::Next& next);
  void cancel_alarm(Place& place) REQUIRES(mutex_);

  Executor& executor_;
  Clock& clock_;
  MountWatch& mounts_;
  const std::function<void(const std::shared_ptr<Tail>&)> on_over_;

  Mutex mutex_;  // Also guards the workers, except their buffers.
  std::vector<std::unique_ptr<Worker>> workers_ GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<Tail>> queue_ GUARDED_BY(mutex_);
  std::unordered_map<const Tail*, Place> places_ GUARDED_BY(mutex_);
  std::multimap<SteadyTime, std::shared_ptr<Tail>> alarms_ GUARDED_BY(mutex_);
  StopSource pause_ GUARDED_BY(mutex_);  // Ends the wait for the next alarm.
  SteadyTime next_alarm_ GUARDED_BY(mutex_) = SteadyTime::max();
};

}  // namespace alloy::file_tail
