#include "components/database_observability/shared/collector.h"

#include <bit>

#include "base/contains.h"

namespace alloy::database_observability {

void Round::tell_health(std::string_view check, bool is_good, std::string_view value) {
  out.push_back(Entry("health_status")
                    .add("check", check)
                    .add("result", is_good ? "true" : "false")
                    .add("value", value));
}

bool Choice::has(std::string_view name, bool is_usual) const {
  if (contains(disabled, name)) return false;
  return is_usual || contains(enabled, name);
}

bool RepeatFilter::admits(const std::string& key) {
  const SteadyTime now = real_clock().steady();
  const auto [known, is_new] = until_.try_emplace(key, now + lifetime_);
  if (!is_new) {
    if (known->second > now) return false;
    known->second = now + lifetime_;
  } else if (std::has_single_bit(until_.size())) {  // Pruning is rare, as it visits all keys.
    std::erase_if(until_, [now](const auto& one) { return one.second <= now; });
  }
  return true;
}

}  // namespace alloy::database_observability
