// The failures of one request: how long to wait after each, and when the request itself is to
// blame.
#pragma once

#include <optional>

#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

class Retries {
 public:
  // An endpoint that asks for a longer pause is tried again after this one.
  static constexpr Duration asked_pause_max = 5min;

  // Tells how other requests have fared.
  struct Others {
    bool were_taken = false;   // Since the previous failure of this one.
    double failure_share = 0;  // The share of recent first attempts that have failed.
  };
  // Notes a failure that may pass. Returns the pause before the next attempt, or nothing if the
  // request is given up.
  std::optional<Duration> next(const Answer& answer, const RetryPolicy& policy, SteadyTime now,
                               Others others);

  uint64_t failures() const { return failures_; }
  Duration failing_for() const { return failed_at_ - first_failed_at_; }
  // Tells whether it has failed although others were taken, so that it says nothing of the
  // endpoint.
  bool is_suspect() const { return lone_failures_ > 0; }
  void clear_suspicion() {
    lone_failures_ = 0;
    trial_ = 0s;
  }

 private:
  SteadyTime first_failed_at_;
  SteadyTime failed_at_;
  uint64_t failures_ = 0;
  uint64_t lone_failures_ = 0;  // Those while others were taken.
  Duration trial_ = 0s;         // The time that counts towards the limit.
  Duration backoff_ = 0s;
};

}  // namespace alloy::outgoing
