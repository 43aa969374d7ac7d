#include "components/faro/receiver/rate_limits.h"

#include <algorithm>

#include "base/text.h"

namespace alloy::faro::receiver {
namespace {

// Clients choose application names, so only this many get their own bucket; the rest share one.
constexpr size_t applications_max = 1000;

}  // namespace

void RateLimits::configure(const RateLimitArguments& arguments) {
  const MutexLock lock(mutex_);
  if (arguments_ == arguments && common_.filled_at != SteadyTime()) return;
  arguments_ = arguments;
  // The bucket is filled as in Grafana Alloy: as if one second had passed for each token per
  // second.
  const double share = std::min(1.0, arguments.rate * arguments.rate);
  common_ = {.tokens = arguments.burst_size * share, .filled_at = clock_.steady()};
  applications_.clear();
}

bool RateLimits::take(Bucket& bucket) const {
  const SteadyTime now = clock_.steady();
  const double passed = std::chrono::duration<double>(now - bucket.filled_at).count();
  bucket.tokens = std::min(arguments_.burst_size, bucket.tokens + passed * arguments_.rate);
  bucket.filled_at = now;
  if (bucket.tokens < 1) return false;
  bucket.tokens -= 1;
  return true;
}

bool RateLimits::allows_any() {
  const MutexLock lock(mutex_);
  if (!arguments_.enabled || arguments_.strategy != RateStrategy::global) return true;
  return take(common_);
}

// A bucket that has refilled behaves like a new one, so it can be removed.
void RateLimits::forget_full() {
  const SteadyTime now = clock_.steady();
  std::erase_if(applications_, [&](const auto& known) {
    mutex_.assume_held();
    const double passed = std::chrono::duration<double>(now - known.second.filled_at).count();
    return known.second.tokens + passed * arguments_.rate >= arguments_.burst_size;
  });
}

bool RateLimits::allows(const std::string& application, const std::string& environment) {
  const MutexLock lock(mutex_);
  if (!arguments_.enabled || arguments_.strategy != RateStrategy::per_app) return true;
  Application key(abridged(application), abridged(environment));
  if (!applications_.contains(key) && applications_.size() >= applications_max) {
    forget_full();
    if (applications_.size() >= applications_max) key = {"(others)", ""};
  }
  const auto [bucket, is_new] = applications_.try_emplace(key);
  if (is_new) bucket->second = {.tokens = arguments_.burst_size, .filled_at = clock_.steady()};
  const bool is_allowed = take(bucket->second);
  const auto [name, place] = counted_.of(std::move(key));
  metrics_
      .counter("faro_receiver_rate_limiter_requests_total",
               "Total number of requests processed by the rate limiter per app/environment.",
               {{"allowed", is_allowed ? "true" : "false"}, {"app", name}, {"env", place}})
      .add();
  metrics_
      .gauge("faro_receiver_rate_limiter_active_app",
             "Number of active applications with rate limiters. Inactive limiters are cleaned up "
             "every 10 minutes.")
      .set(static_cast<double>(applications_.size()));
  return is_allowed;
}

}  // namespace alloy::faro::receiver
