#include "components/shared/clouds/retries.h"

#include <algorithm>

#include "net/http/client/retry_after.h"

namespace alloy::clouds {
namespace {

// These HTTP statuses indicate transient failures, so the request is retried.
constexpr int passing_statuses[] = {408, 429, 500, 502, 503, 504};

bool may_pass(const Result<net::Response>& answer) {
  if (!answer)
    return answer.error().kind() == ErrorKind::failed ||
           answer.error().kind() == ErrorKind::timeout;
  return std::ranges::find(passing_statuses, answer->status) != std::end(passing_statuses);
}

}  // namespace

std::optional<Duration> Retries::next_pause(const Result<net::Response>& answer,
                                            bool is_refused_for_now) {
  if (!may_pass(answer) && !is_refused_for_now) return std::nullopt;
  if (++attempts_ >= retry_policy_.attempts_max) return std::nullopt;
  const Duration pause = backoff_.next();
  if (answer) {
    const Duration wanted =
        net::parse_retry_after(answer->headers.get("Retry-After"), clock_.wall());
    if (wanted > retry_policy_.obedience_max) return std::nullopt;
    if (wanted > Duration::zero()) return wanted;
  }
  return pause;
}

}  // namespace alloy::clouds
