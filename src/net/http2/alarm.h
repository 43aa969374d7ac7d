// One timer for all deadlines of a connection. Rescheduling it is free unless it must fire earlier.
#pragma once

#include <functional>
#include <memory>

#include "base/clock.h"

namespace alloy::net::http2 {

// All methods must be called on the strand.
class Alarm {
 public:
  // The callback `ring` is called on `strand`, and has to find out itself what is due.
  Alarm(AnyExecutor strand, Clock& clock, std::function<void()> ring);
  ~Alarm();
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Schedules the callback for `when` at the latest; it may also run earlier.
  void set(SteadyTime when);
  // Stops the alarm permanently.
  void stop();

 private:
  struct State;
  static Task<> wait(std::shared_ptr<State> state, SteadyTime when, StopToken stop);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net::http2
