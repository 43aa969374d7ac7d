#include "base/clock.h"

#include <list>

#include "base/linux/other_threads.h"
#include "base/mutex.h"

namespace alloy {
namespace {

class RealClock final : public Clock {
 public:
  WallTime wall() const override {
    return std::chrono::time_point_cast<std::chrono::nanoseconds>(std::chrono::system_clock::now());
  }
  SteadyTime steady() const override { return std::chrono::steady_clock::now(); }
  Task<Wake> sleep_until(SteadyTime when, StopToken stop) override {
    return sleep_for(when - steady(), std::move(stop));
  }
};

}  // namespace

Task<Wake> Clock::sleep(Duration duration, StopToken stop) {
  const SteadyTime now = steady();
  const SteadyTime when = duration > SteadyTime::max() - now ? SteadyTime::max() : now + duration;
  return sleep_until(when, std::move(stop));
}

Clock& real_clock() {
  static RealClock clock;
  return clock;
}

struct ManualClock::State {
  struct Sleeper {
    SteadyTime when;
    Event woken;
  };
  struct Entry;

  mutable Mutex mutex;
  Duration elapsed GUARDED_BY(mutex) = Duration::zero();
  std::list<std::shared_ptr<Sleeper>> sleepers GUARDED_BY(mutex);
};

ManualClock::ManualClock() : state_(std::make_shared<State>()) {}
ManualClock::~ManualClock() = default;

WallTime ManualClock::wall() const {
  constexpr WallTime start = std::chrono::sys_days(std::chrono::year(2030) / 1 / 1);
  MutexLock lock(state_->mutex);
  return start + state_->elapsed;
}

SteadyTime ManualClock::steady() const {
  MutexLock lock(state_->mutex);
  return SteadyTime(state_->elapsed);
}

// Removes a sleeper from the list, also if its coroutine is destroyed with the executor mid-sleep.
struct ManualClock::State::Entry {
  std::shared_ptr<State> state;
  std::shared_ptr<Sleeper> sleeper;

  Entry(std::shared_ptr<State> list, std::shared_ptr<Sleeper> who)
      : state(std::move(list)), sleeper(std::move(who)) {}
  Entry(const Entry&) = delete;
  ~Entry() {
    const MutexLock lock(state->mutex);
    state->sleepers.remove(sleeper);
  }
};

Task<Wake> ManualClock::sleep_until(SteadyTime when, StopToken stop) {
  const auto state = state_;
  const auto sleeper = std::make_shared<State::Sleeper>();
  sleeper->when = when;
  {
    MutexLock lock(state->mutex);
    if (SteadyTime(state->elapsed) >= when) co_return Wake::elapsed;
    state->sleepers.push_back(sleeper);
  }
  const State::Entry entry(state, sleeper);
  const Wake wake = co_await sleeper->woken.wait(stop);
  co_return wake == Wake::stopped ? Wake::stopped : Wake::elapsed;
}

// Time stands still while other threads are busy. Otherwise a slow machine would let timeouts pass
// in the middle of their work, or move the clock before they have begun to wait for it.
void ManualClock::advance(Duration by) {
  wait_until_other_threads_sleep(1s);
  MutexLock lock(state_->mutex);
  state_->elapsed += by;
  for (const auto& sleeper : state_->sleepers)
    if (sleeper->when <= SteadyTime(state_->elapsed)) sleeper->woken.notify();
}

size_t ManualClock::sleepers() const {
  MutexLock lock(state_->mutex);
  return state_->sleepers.size();
}

}  // namespace alloy
