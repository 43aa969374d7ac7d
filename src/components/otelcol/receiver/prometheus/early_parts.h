// Keeps the parts of pushed histograms and summaries that come in a request before their count.
//
// Such parts can't become a point alone, and their answer can't wait for the count, because a
// sender waits for each answer. A point with its count is never held back, since it would be
// acknowledged before it is safe. So parts that come after their count are lost.
#pragma once

#include <deque>
#include <unordered_map>

#include "base/clock.h"
#include "components/otelcol/receiver/prometheus/families.h"

namespace alloy::otelcol::receiver_prometheus {

class EarlyParts {
 public:
  // Holds back points whose count series hasn't come yet, and completes the others with held parts.
  // Returns the number of points whose count is no longer waited for.
  size_t join(Families& families, SteadyTime now);

 private:
  static constexpr size_t early_bytes_max = 4 << 20;
  static constexpr Duration wait_max = 5min;

  // Parts are kept after their use, because the request with the count may be repeated.
  struct Parts {
    std::optional<double> sum;
    std::vector<std::pair<double, double>> buckets;
    bool is_used = false;

    size_t bytes() const { return 160 + buckets.capacity() * sizeof(buckets[0]); }
  };

  void join(const otlp::Digest& key, Point& point, SteadyTime now);

  std::unordered_map<otlp::Digest, Parts, otlp::DigestHash> parts_;
  std::deque<std::pair<SteadyTime, otlp::Digest>> arrivals_;
  size_t bytes_ = 0;
};

}  // namespace alloy::otelcol::receiver_prometheus
