// One timer for all that a connection waits for: moving it costs nothing as long as it would not
// ring earlier than it does anyway.
#pragma once

#include <functional>
#include <memory>

#include "base/clock.h"

namespace alloy::net::http2 {

// All methods must be called on the strand.
class Alarm {
 public:
  // `ring` is called on `strand` and looks for itself what is due.
  Alarm(AnyExecutor strand, Clock& clock, std::function<void()> ring);
  ~Alarm();
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Rings at `when` at the latest, perhaps also before.
  void set(SteadyTime when);
  // Stops the alarm permanently.
  void stop();

 private:
  struct State;
  static Task<> wait(std::shared_ptr<State> state, SteadyTime when, StopToken stop);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net::http2
