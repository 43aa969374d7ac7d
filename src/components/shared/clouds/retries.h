// Decides when to retry requests to a cloud. Clouds limit the rate of requests, so components that
// send many of them must expect refusals.
#pragma once

#include <optional>

#include "base/backoff.h"
#include "base/clock.h"
#include "net/http/client/http_client.h"

namespace alloy::clouds {

struct RetryPolicy {
  int attempts_max = 4;
  Duration pause_min = std::chrono::milliseconds(800);
  Duration pause_max = std::chrono::minutes(1);  // The maximum delay of the backoff.
  // If Retry-After asks for a longer delay than this, the request isn't retried.
  Duration obedience_max = std::chrono::minutes(5);
};

// Handles the retries of one request:
//
//   Retries retries(clock);
//   while (true) {
//     auto answer = co_await client->fetch(make_request(), stop);
//     const auto pause = retries.next_pause(answer);
//     if (!pause || co_await clock.sleep(*pause, stop) != Wake::elapsed) co_return answer;
//   }
class Retries {
 public:
  explicit Retries(Clock& clock, RetryPolicy retry_policy = {})
      : clock_(clock), retry_policy_(retry_policy) {}

  // Returns the delay before the next attempt, or nothing if this response is final.
  // `is_refused_for_now` is for clouds that report it in the body.
  std::optional<Duration> next_pause(const Result<net::Response>& answer,
                                     bool is_refused_for_now = false);

 private:
  Clock& clock_;
  RetryPolicy retry_policy_;
  Backoff backoff_{retry_policy_.pause_min, retry_policy_.pause_max};
  int attempts_ = 0;
};

}  // namespace alloy::clouds
