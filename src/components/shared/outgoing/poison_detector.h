// Some endpoints answer bad data (a poisoned request) with an internal error, like in an outage.
// Letting other requests pass such a request takes a minute, so a steady stream of them would block
// the rest for good. This class remembers the error in order to recognise them at once.
#pragma once

#include <string>

#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

class PoisonDetector {
 public:
  // Tells whether the answer is an internal error from an endpoint that doesn't fail at random.
  bool may_be_poison(const Answer& answer, const RetryPolicy& policy, SteadyTime now) const {
    constexpr Duration flaky_for = 10min;
    return answer.is_internal_error && policy.expects_poison && policy.trial_max > 0s &&
           now >= recovered_at_ + flaky_for;
  }
  bool is_known(const Answer& answer, SteadyTime now) const {
    return now < known_until_ && answer.error == error_;
  }

  void learn(const Answer& answer, SteadyTime until) {
    error_ = answer.error;
    known_until_ = until;
  }
  void forget() { known_until_ = SteadyTime::min(); }
  // Notes that a request succeeded after an internal error, so such errors needn't mean bad data.
  void note_recovery(SteadyTime now) {
    recovered_at_ = now;
    forget();
  }

 private:
  std::string error_;
  SteadyTime known_until_ = SteadyTime::min();
  SteadyTime recovered_at_ = SteadyTime::min();
};

}  // namespace alloy::outgoing
