#include "components/shared/outgoing/retries.h"

#include <algorithm>

#include "base/backoff.h"

namespace alloy::outgoing {

std::optional<Duration> Retries::next(const Answer& answer, const RetryPolicy& policy,
                                      SteadyTime now, SteadyTime delivered_at) {
  ++failures_;
  if (policy.attempts_max != 0 && failures_ >= policy.attempts_max) return std::nullopt;
  constexpr double slow_growth = 1.0625;
  const double growth = backoff_ < policy.backoff_slows_at ? policy.backoff_growth : slow_growth;
  backoff_ = grown_pause(backoff_, policy.backoff_min, policy.backoff_max, growth);
  const Duration own = jittered(backoff_, policy.backoff_jitter);
  Duration wait = answer.wait > 0s ? std::min(answer.wait, asked_pause_max) : own;
  if (policy.keeps_backoff) wait = std::max(wait, own);
  // A record that has waited through an outage isn't given up as soon as that ends.
  if (!policy.spares_outages || delivered_at > failed_at_) trial_ += now - failed_at_;
  failed_at_ = now;
  if (policy.trial_max > 0s && trial_ + std::min(wait, own) > policy.trial_max) return std::nullopt;
  return wait;
}

}  // namespace alloy::outgoing
