#include "components/prometheus/aggregate/cluster/owners.h"

#include <algorithm>

namespace alloy::prometheus::aggregate {

bool Owners::follow(const cluster::Ring& ring, const std::string& self, SteadyTime now) {
  const bool is_first = self_.empty();
  if (!is_first && ring.names() == ring_.names()) {
    return unconfirmed_.empty() &&
           std::erase_if(former_, [&](const Former& former) { return former.until <= now; }) > 0;
  }
  // Until the membership is known and has participants, another node may have owned any total.
  constexpr size_t former_rings_max = 16;
  const bool is_unknown = is_first || ring_.names().empty() || former_.size() >= former_rings_max;
  if (is_unknown) former_.clear();
  former_.push_back({is_unknown ? cluster::Ring({self + " before"}) : ring_, now + handover_time});
  self_ = self;
  ring_ = ring;
  unconfirmed_ = {ring.names().begin(), ring.names().end()};
  unconfirmed_.erase(self_);
  return true;
}

uint64_t Owners::key() const {
  uint64_t sum = 1;
  for (const std::string& name : names()) sum += cluster::string_key(name);
  return sum;
}

Owners Owners::without_self() const {
  std::vector<std::string> names = ring_.names();
  std::erase(names, self_);
  Owners others;
  others.self_ = self_;
  if (!names.empty()) others.ring_ = cluster::Ring(std::move(names));
  return others;
}

bool Owners::is_settled(uint64_t key) const {
  return other_owner(key) == nullptr && std::ranges::none_of(former_, [&](const Former& former) {
           return other_owner(former.ring, key) != nullptr;
         });
}

const std::string* Owners::other_owner(const cluster::Ring& ring, uint64_t key) const {
  const std::string* owner = ring.owner(key);
  return owner == nullptr || *owner == self_ ? nullptr : owner;
}

}  // namespace alloy::prometheus::aggregate
