#include "components/prometheus/aggregate/arguments.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/aggregate/rule.h"

namespace alloy::prometheus::aggregate {

Result<> RuleArguments::validate() const {
  TRY(Rule::create(*this));
  return {};
}

Result<> Arguments::validate() const {
  constexpr int64_t series_max = 1'000'000'000;
  if (interval < 1s) return fail("interval must be at least 1s");
  if (stale_after < 1s) return fail("stale_after must be at least 1s");
  if (max_delay < 1s) return fail("max_delay must be at least 1s");
  if (max_series < 1 || max_series > series_max)
    return fail(fmt::format("max_series must be between 1 and {}", series_max));
  if (replica_label.empty()) return {};
  if (Grouping{.by = std::vector<std::string>(), .without = {}}.keeps(replica_label))
    return fail(
        fmt::format("replica_label can't be {}: results always keep it", quote(replica_label)));
  for (const RuleArguments& rule : rules) {
    if (!rule.by || std::ranges::count(*rule.by, replica_label) == 0) continue;
    return fail(
        fmt::format("the rule for {} has the replica_label {} in by, but results lose that label",
                    rule.match, quote(replica_label)));
  }
  return {};
}

}  // namespace alloy::prometheus::aggregate
