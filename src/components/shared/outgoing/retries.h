// Tracks the failures of one request: it computes the backoff, and decides when to give up.
#pragma once

#include <optional>

#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

class Retries {
 public:
  // A longer delay that the endpoint asks for is cut to this maximum.
  static constexpr Duration asked_pause_max = 5min;

  // Describes the results of the other requests to the same endpoint.
  struct Others {
    bool were_taken = false;   // Other requests were accepted since this one last failed.
    double failure_share = 0;  // The share of recent first attempts that have failed.
  };
  // Notes a temporary failure. Returns the pause before the next attempt, or nothing if the request
  // is given up.
  std::optional<Duration> next(const Answer& answer, const RetryPolicy& policy, SteadyTime now,
                               Others others);

  uint64_t failures() const { return failures_; }
  Duration failing_for() const { return failed_at_ - first_failed_at_; }
  // Tells whether the request failed while others succeeded, so that the endpoint isn't to blame.
  bool has_failed_alone() const { return lone_failures_ > 0; }
  bool is_suspect() const { return has_failed_alone() || is_presumed_at_fault_; }
  bool has_internal_error() const { return has_internal_error_; }
  // Blames the request for its failures without waiting for other requests to succeed.
  void presume_fault() { is_presumed_at_fault_ = true; }
  void clear_suspicion() {
    is_presumed_at_fault_ = false;
    lone_failures_ = 0;
    trial_ = 0s;
  }

 private:
  SteadyTime first_failed_at_;
  SteadyTime failed_at_;
  uint64_t failures_ = 0;
  uint64_t lone_failures_ = 0;  // The number of failures while other requests succeeded.
  Duration trial_ = 0s;         // The time that counts towards RetryPolicy::trial_max.
  Duration backoff_ = 0s;
  bool is_presumed_at_fault_ = false;
  bool has_internal_error_ = false;  // The last failure was an internal error.
};

}  // namespace alloy::outgoing
