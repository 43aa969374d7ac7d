#include "components/prometheus/aggregate/arguments.h"

#include <fmt/format.h>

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
  return {};
}

}  // namespace alloy::prometheus::aggregate
