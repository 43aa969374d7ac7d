#include "app/testing/test_clock.h"

#include <map>

#include "base/mutex.h"

namespace alloy::app::testing {

struct TestClock::Alarms {
  Mutex mutex;
  SteadyTime now GUARDED_BY(mutex);
  std::multimap<SteadyTime, Event*> sleepers GUARDED_BY(mutex);
};

// A time in the list, as long as somebody sleeps until then.
class TestClock::Alarm {
 public:
  Alarm(std::shared_ptr<Alarms> alarms, SteadyTime when) : alarms_(std::move(alarms)) {
    const MutexLock lock(alarms_->mutex);
    entry_ = alarms_->sleepers.emplace(when, &rung);
  }
  ~Alarm() {
    const MutexLock lock(alarms_->mutex);
    alarms_->sleepers.erase(entry_);
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  Event rung;

 private:
  const std::shared_ptr<Alarms> alarms_;
  std::multimap<SteadyTime, Event*>::iterator entry_;
};

TestClock::TestClock(WallTime start) : start_(start), alarms_(std::make_shared<Alarms>()) {}
TestClock::~TestClock() = default;

WallTime TestClock::wall() const { return start_ + steady().time_since_epoch(); }

SteadyTime TestClock::steady() const {
  const MutexLock lock(alarms_->mutex);
  return alarms_->now;
}

Task<Wake> TestClock::sleep_until(SteadyTime when, StopToken stop) {
  Alarm alarm(alarms_, when);
  if (steady() >= when) co_return Wake::elapsed;
  const Wake wake = co_await alarm.rung.wait(std::move(stop));
  co_return wake == Wake::stopped ? Wake::stopped : Wake::elapsed;
}

std::optional<SteadyTime> TestClock::next_alarm() const {
  const MutexLock lock(alarms_->mutex);
  const auto next = alarms_->sleepers.upper_bound(alarms_->now);
  if (next == alarms_->sleepers.end()) return std::nullopt;
  return next->first;
}

void TestClock::advance_to(SteadyTime when) {
  const MutexLock lock(alarms_->mutex);
  alarms_->now = std::max(alarms_->now, when);
  for (const auto& [time, rung] : alarms_->sleepers) {
    if (time > when) break;
    rung->notify();
  }
}

}  // namespace alloy::app::testing
