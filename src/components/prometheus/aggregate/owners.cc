#include "components/prometheus/aggregate/owners.h"

#include <algorithm>

namespace alloy::prometheus::aggregate {

bool Owners::follow(const ClusterView& view, const Clock& clock) {
  const cluster::Ring* ring = &view.ring;
  for (const ClusterView::Step& step : view.steps)
    if (step.from <= clock.wall()) ring = &step.ring;

  const SteadyTime now = clock.steady();
  const bool has_settled =
      std::erase_if(former_, [&](const Former& former) { return former.until <= now; }) > 0;
  const bool is_first = self_.empty();
  if (!is_first && ring->names() == ring_.names()) return has_settled;
  // Before the first view, and before anybody takes part, some other node may have had any total.
  const bool is_unknown = is_first || ring_.names().empty();
  former_.push_back({is_unknown ? cluster::Ring({view.self + " before"}) : ring_,  //
                     now + handover_time});
  self_ = view.self;
  ring_ = *ring;
  return true;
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
