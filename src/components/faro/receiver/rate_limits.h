// Limits the rate of payloads with token buckets: one for all, or one for each application.
#pragma once

#include <map>
#include <string>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "components/faro/receiver/arguments.h"
#include "components/shared/counted_names.h"

namespace alloy::faro::receiver {

// This class is thread-safe.
class RateLimits {
 public:
  RateLimits(Clock& clock, MetricRegistry& metrics) : clock_(clock), metrics_(metrics) {}

  void configure(const RateLimitArguments& arguments);
  // Tells whether another payload is allowed. The first function is called before the payload is
  // read, and the second one when its application is known.
  bool allows_any();
  bool allows(const std::string& application, const std::string& environment);

 private:
  using Application = std::pair<std::string, std::string>;  // An app's name and environment.
  struct Bucket {
    double tokens = 0;
    SteadyTime filled_at;
  };
  bool take(Bucket& bucket) const REQUIRES(mutex_);
  void forget_full() REQUIRES(mutex_);

  Clock& clock_;
  MetricRegistry& metrics_;
  CountedNames<Application> counted_{{"(others)", ""}};
  Mutex mutex_;
  RateLimitArguments arguments_ GUARDED_BY(mutex_);
  Bucket common_ GUARDED_BY(mutex_);
  std::map<Application, Bucket> applications_ GUARDED_BY(mutex_);
};

}  // namespace alloy::faro::receiver
