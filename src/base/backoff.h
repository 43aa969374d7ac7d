// Pauses between attempts that grow while the attempts fail:
//
//   Backoff backoff(1s, 1min);
//   while (!co_await try_it()) co_await clock.sleep(backoff.next(), stop);
#pragma once

#include "base/duration.h"

namespace alloy {

// Returns the pause that follows `last`, which is zero before the first one. This is for callers
// whose limits can change between two attempts.
Duration grown_pause(Duration last, Duration pause_min, Duration pause_max, double growth = 2);

// Returns any pause between (1 - jitter) and (1 + jitter) times this one, so that clients that
// failed together don't come back together.
Duration jittered(Duration pause, double jitter);

class Backoff {
 public:
  Backoff(Duration pause_min, Duration pause_max) : min_(pause_min), max_(pause_max) {}

  // Returns the minimum the first time, and then twice the last pause, up to the maximum.
  Duration next() { return last_ = grown_pause(last_, min_, max_); }
  // Begins with the minimum again, after a success.
  void reset() { last_ = Duration::zero(); }

 private:
  Duration min_;
  Duration max_;
  Duration last_ = Duration::zero();
};

}  // namespace alloy
