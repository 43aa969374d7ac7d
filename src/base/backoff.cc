#include "base/backoff.h"

#include <algorithm>
#include <random>

namespace alloy {
namespace {

// Users choose the limits and factors, so the product may not fit into a Duration.
Duration scaled_up_to(Duration pause, double factor, Duration limit) {
  const auto scaled = pause * factor;
  return scaled < limit ? std::chrono::duration_cast<Duration>(scaled) : limit;
}

}  // namespace

Duration grown_pause(Duration last, Duration pause_min, Duration pause_max, double growth) {
  return std::max(scaled_up_to(last, std::max(growth, 0.0), pause_max),
                  std::min(pause_min, pause_max));
}

Duration jittered(Duration pause, double jitter) {
  if (!(jitter > 0)) return pause;
  jitter = std::min(jitter, 1.0);
  thread_local std::minstd_rand random(std::random_device{}());
  const double factor = std::uniform_real_distribution<double>(1 - jitter, 1 + jitter)(random);
  return scaled_up_to(pause, factor, Duration::max());
}

}  // namespace alloy
