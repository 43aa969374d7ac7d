#include "components/prometheus/aggregate/arguments.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/aggregate/rules/rule.h"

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
  if (max_overlap.value_or(0s) < 0s) return fail("max_overlap must not be negative");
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

// The name ends with a hash of the template and five random characters. A CronJob's pod has a time
// in place of the hash, which begins with a 2 or a 3.
bool is_named_by_deployment(std::string_view host) {
  const auto words = split(host, '-');
  if (words.size() < 3) return false;
  const std::string_view hash = words[words.size() - 2];
  return words.back().size() == 5 && hash.size() >= 6 &&
         hash.find_first_not_of("bcdf456789") == std::string_view::npos;
}

}  // namespace alloy::prometheus::aggregate
