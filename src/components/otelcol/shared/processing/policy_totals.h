// Counts the items that each policy of a sampler matched or dropped, for debug information and
// metrics.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "schema/fields.h"

namespace alloy::otelcol {

struct PolicyTotal {
  std::string policy;
  uint64_t matched = 0;
  std::optional<uint64_t> dropped;
  uint64_t failed = 0;

  static constexpr auto schema() {
    using T = PolicyTotal;
    return fields(required<&T::policy>("policy", "Its name."),
                  required<&T::matched>("matched", "How many it was for."),
                  optional<&T::dropped>("dropped", "How many went because of it."),
                  required<&T::failed>("failed", "How many it could not judge."));
  }
};

struct PolicyTotals {
  std::vector<PolicyTotal> policies;

  static constexpr auto schema() {
    return fields(blocks<&PolicyTotals::policies>("policy", "In the order of their use."));
  }

  void add_to(MetricFamilies& families) const;
};

}  // namespace alloy::otelcol
