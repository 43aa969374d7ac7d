#include "components/shared/outgoing/retries.h"

#include <doctest/doctest.h>

namespace alloy::outgoing {

TEST_CASE("a record is given up only after the endpoint took others for long enough") {
  const RetryPolicy policy{
      .backoff_min = 10s, .backoff_max = 10s, .trial_max = 1min, .spares_outages = true};
  SteadyTime now = SteadyTime() + 1h;
  SteadyTime delivered_at = SteadyTime();
  Retries retries(now);
  const auto fail_for = [&](Duration time) {
    for (const SteadyTime end = now + time; now < end;) {
      now += 10s;
      if (!retries.next({}, policy, now, delivered_at)) return false;
    }
    return true;
  };
  CHECK(fail_for(1h));
  // The outage is over, which isn't yet a reason to give up.
  delivered_at = now + 1s;
  CHECK(fail_for(40s));
  delivered_at = now + 1h;
  CHECK_FALSE(fail_for(1min));
}

TEST_CASE("pauses that grow slowly stay short beside the outage") {
  const RetryPolicy policy{.backoff_min = 500ms, .backoff_max = 5min, .backoff_slows_at = 2s};
  const SteadyTime begin = SteadyTime() + 1h;
  Retries retries(begin);
  Duration pause = 0s;
  for (Duration outage = 0s; outage < 2h; outage += pause) {
    pause = retries.next({}, policy, begin + outage, SteadyTime()).value_or(2h);
    CHECK(pause <= std::max<Duration>(outage / 6, 4s));
  }
  CHECK(pause == 5min);
}

}  // namespace alloy::outgoing
