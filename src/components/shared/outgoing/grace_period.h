// The time between the request to end the program and its end by force.
//
// A program on a machine starts again and sends what it has left on disk, so it doesn't wait for an
// endpoint that fails. The disk of a pod may go with it, so there it tries for as long as it may.
#pragma once

#include <atomic>

#include "base/clock.h"

namespace alloy::outgoing {

// This is a thread-safe service.
class GracePeriod {
 public:
  // Kubernetes grants 30 s by default. The other 10 s are for components that stop afterwards.
  static constexpr Duration in_pod = 20s;

  // Returns `in_pod` if this process is a Kubernetes container's main program, and otherwise zero.
  static Duration of_this_process();

  // Notes that the program was asked to end, and should keep delivering until `end`.
  void last_until(SteadyTime end) { end_ = end; }
  // Returns the end of the grace period, which is in the past unless the program is shutting down.
  SteadyTime end() const { return end_; }

 private:
  std::atomic<SteadyTime> end_ = SteadyTime::min();
};

}  // namespace alloy::outgoing
