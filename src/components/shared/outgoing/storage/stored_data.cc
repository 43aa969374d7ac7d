#include "components/shared/outgoing/storage/stored_data.h"

#include <algorithm>
#include <ranges>

namespace alloy::outgoing {

void StoredData::Claim::end() {
  const MutexLock lock(mutex_);
  has_ended_ = true;
}

std::vector<std::shared_ptr<StoredData::Claim>> StoredData::live_claims() const {
  const MutexLock lock(mutex_);
  std::erase_if(claims_, [](const auto& each) { return each.second->has_ended_.load(); });
  const auto all = claims_ | std::views::values;
  return {all.begin(), all.end()};
}

void StoredData::sync() {
  // The second round finds what has moved from a processor's queue to a writer's during the first.
  for (int round = 0; round < 2; ++round) {
    for (const std::shared_ptr<Claim>& claim : live_claims()) {
      const MutexLock lock(claim->mutex_);
      if (!claim->has_ended_) claim->sync_();
    }
  }
}

void StoredData::claim(const std::string& folder, const std::shared_ptr<Claim>& claim) {
  const MutexLock lock(mutex_);
  claims_.emplace(folder, claim);
}

void StoredData::if_unclaimed(const std::string& folder, const std::function<void()>& use) {
  const MutexLock lock(mutex_);
  const auto [first, end] = claims_.equal_range(folder);
  if (std::all_of(first, end, [](const auto& each) { return each.second->has_ended_.load(); }))
    use();
}

bool StoredData::is_settled() const {
  return std::ranges::all_of(live_claims(),
                             [](const auto& claim) { return claim->is_settled_.load(); });
}

}  // namespace alloy::outgoing
