// Turns cumulative profiles into deltas: from each value that only grows, the previous profile's
// value is subtracted.
//
// Only samples are parsed. The data that they refer to is copied unchanged, or left out.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "components/pyroscope/scrape/stack_totals.h"

namespace alloy::pyroscope::scrape {

// Calculates the differences for one profile of one target. Not thread-safe.
class ProfileDifference {
 public:
  // Returns the compressed difference from the previous profile, or nothing for the first one.
  // Decreasing values mean that the program has restarted. The result then contains everything
  // since the restart.
  Result<std::optional<std::string>> take(std::string_view profile);
  bool has_begun() const { return before_.has_value(); }

 private:
  std::optional<StackTotals> before_;
};

}  // namespace alloy::pyroscope::scrape
