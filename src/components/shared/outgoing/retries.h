// The attempts to send one record: how long to wait between them, and when to give up.
#pragma once

#include <optional>

#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

class Retries {
 public:
  // An endpoint that asks for a longer pause is tried again after this one.
  static constexpr Duration asked_pause_max = 5min;

  explicit Retries(SteadyTime begin) : failed_at_(begin) {}

  // An attempt has failed in a way that may pass: the pause before the next one, or none: it was
  // the last. `delivered_at` is when the endpoint took any record the last time.
  std::optional<Duration> next(const Answer& answer, const RetryPolicy& policy, SteadyTime now,
                               SteadyTime delivered_at);

 private:
  SteadyTime failed_at_;  // The last time; at first, when it began.
  Duration trial_ = 0s;   // The time that counts towards the limit.
  uint64_t failures_ = 0;
  Duration backoff_ = 0s;
};

}  // namespace alloy::outgoing
