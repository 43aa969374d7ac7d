// Counters need a start time. Those without one start at their first point, whose value is
// subtracted from all later points.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::exporter_googlecloud {

// The numbers of a cumulative point that only rise: a value, or count, sum and buckets.
struct CumulativePoint {
  uint64_t start = 0;  // Unix nanoseconds, or 0 if unknown.
  uint64_t time = 0;
  std::vector<double> numbers;
  // An exponential histogram gains buckets at both ends. Its buckets begin at `numbers[3]`.
  struct Buckets {
    int32_t scale = 0;
    int32_t offset = 0;  // The index of the first bucket.
  };
  std::optional<Buckets> exponential = std::nullopt;
};

// The class is thread-safe.
class StartTimes {
 public:
  static constexpr size_t state_bytes_max = 512 << 20;

  explicit StartTimes(Clock& clock, size_t bytes_max = state_bytes_max)
      : clock_(clock), bytes_max_(bytes_max) {}
  // Returns the point to send, or nothing for the first point of a series without a start time. The
  // same point may be passed again. Fails if there is no room to remember it.
  Result<std::optional<CumulativePoint>> settle(const std::string& series, CumulativePoint point);

 private:
  static constexpr Duration idle_max = 20min;

  struct Series {
    CumulativePoint base;         // The point whose time later points start at.
    CumulativePoint former_base;  // The previous base, for a request retried after a reset.
    CumulativePoint last;
    SteadyTime seen;
    size_t bytes = 0;
  };
  // Idle time is measured by our own clock, since a sender's may be years ahead.
  void forget_idle(SteadyTime now) REQUIRES(mutex_);

  Clock& clock_;
  const size_t bytes_max_;
  Mutex mutex_;
  std::map<otlp::Digest, Series> series_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  SteadyTime looked_at_ GUARDED_BY(mutex_);  // When idle series were last searched for.
};

}  // namespace alloy::otelcol::exporter_googlecloud
