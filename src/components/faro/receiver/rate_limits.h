// Limits the rate of payloads with token buckets: one for all, or one for each application.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/metrics.h"
#include "components/faro/receiver/arguments.h"
#include "components/shared/counted_names.h"

namespace alloy::faro::receiver {

// From any thread.
class RateLimits {
 public:
  RateLimits(Clock& clock, MetricRegistry& metrics) : clock_(clock), metrics_(metrics) {}

  void configure(const RateLimitArguments& arguments);
  // Tells whether another payload is allowed. The first function is called before the payload is
  // read, and the second one when its application is known.
  bool allows_any();
  bool allows(const std::string& application, const std::string& environment);

 private:
  using Application = std::pair<std::string, std::string>;  // Its name and environment.
  struct Bucket {
    double tokens = 0;
    SteadyTime filled_at;
  };
  bool take(Bucket& bucket) const;
  void forget_full();

  Clock& clock_;
  MetricRegistry& metrics_;
  CountedNames<Application> counted_{{"(others)", ""}};
  std::mutex mutex_;  // Guards everything below.
  RateLimitArguments arguments_;
  Bucket common_;
  std::map<Application, Bucket> applications_;
};

}  // namespace alloy::faro::receiver
