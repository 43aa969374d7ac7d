#include "components/shared/outgoing/retries.h"

#include <doctest/doctest.h>

namespace alloy::outgoing {
namespace {

struct RetriesFixture {
  // Returns false if the request is given up within this time.
  bool survives(Duration time, Retries::Others others, const Answer& answer = {}) {
    for (const SteadyTime end = now + time; now < end;) {
      now += 10s;
      if (!retries.next(answer, policy, now, others)) return false;
    }
    return true;
  }

  RetryPolicy policy{.backoff_min = 10s, .backoff_max = 10s, .trial_max = 1min};
  SteadyTime now = SteadyTime() + 1h;
  Retries retries;
};

}  // namespace

TEST_CASE_FIXTURE(RetriesFixture,
                  "a record is given up only after the endpoint took others for long enough") {
  CHECK(survives(1h, {.were_taken = false}));
  // The outage is over, which isn't yet a reason to give up.
  CHECK(survives(40s, {.were_taken = true}));
  CHECK_FALSE(survives(1min, {.were_taken = true}));
}

TEST_CASE_FIXTURE(RetriesFixture,
                  "an endpoint that fails at random takes longer to blame a record") {
  CHECK(survives(10min, {.were_taken = true, .failure_share = 0.9}));
  CHECK_FALSE(survives(1h, {.were_taken = true, .failure_share = 0.9}));
}

TEST_CASE_FIXTURE(RetriesFixture, "a rate limit is never the fault of a record") {
  CHECK(survives(24h, {.were_taken = true}, {.is_limited = true}));
}

TEST_CASE_FIXTURE(RetriesFixture, "a client that waits is told when its time is over") {
  policy.has_waiting_client = true;
  CHECK_FALSE(survives(70s, {.were_taken = false}));
}

TEST_CASE_FIXTURE(RetriesFixture, "an endpoint can't ask for an endless pause") {
  CHECK(retries.next({.wait = 1000h}, policy, now, {}) == Retries::asked_pause_max);
}

TEST_CASE_FIXTURE(RetriesFixture, "pauses that grow slowly stay short beside the outage") {
  policy = {.backoff_min = 500ms, .backoff_max = 5min, .backoff_slows_at = 2s};
  Duration pause = 0s;
  for (Duration outage = 0s; outage < 2h; outage += pause) {
    pause = retries.next({}, policy, now + outage, {}).value_or(2h);
    CHECK(pause <= std::max<Duration>(outage / 6, 4s));
  }
  CHECK(pause == 5min);
}

}  // namespace alloy::outgoing
