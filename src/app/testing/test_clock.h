// The time of a test stands still until the test lets it go on.
#pragma once

#include <memory>
#include <optional>

#include "base/clock.h"

namespace alloy::app::testing {

class TestClock final : public Clock {
 public:
  explicit TestClock(WallTime start);
  ~TestClock() override;

  WallTime wall() const override;
  SteadyTime steady() const override;
  Task<Wake> sleep_until(SteadyTime when, StopToken stop) override;

  // Returns the time at which the first sleeper wants to be woken, or nothing if nobody sleeps.
  std::optional<SteadyTime> next_alarm() const;
  // Wakes everybody whose time has come by then.
  void advance_to(SteadyTime when);

 private:
  struct Alarms;
  class Alarm;

  const WallTime start_;
  const std::shared_ptr<Alarms> alarms_;  // Coroutines that never woke refer to it to their end.
};

}  // namespace alloy::app::testing
