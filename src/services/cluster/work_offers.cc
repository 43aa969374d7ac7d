#include "services/cluster/work_offers.h"

#include <algorithm>
#include <utility>

namespace alloy {

WorkOffers::Place WorkOffers::add(uint64_t component) {
  const MutexLock lock(mutex_);
  if (!own_.contains(component)) {
    components_ = nullptr;
    hurry_();
  }
  return own_.emplace(component, Offer());
}

void WorkOffers::remove(Place place) {
  replace(place, {});
  const MutexLock lock(mutex_);
  const uint64_t component = place->first;
  own_.erase(place);
  if (own_.contains(component)) return;
  components_ = nullptr;
  hurry_();
}

void WorkOffers::replace(Place place, Offer offer) {
  const MutexLock lock(mutex_);
  if (place->second.targets != offer.targets) {
    targets_.reset();
    has_news_of_targets_ = true;
  }
  place->second = std::move(offer);
}

std::shared_ptr<const std::vector<uint64_t>> WorkOffers::components() {
  const MutexLock lock(mutex_);
  if (components_) return components_;
  std::vector<uint64_t> keys;
  for (const auto& [component, offer] : own_)
    if (keys.empty() || keys.back() != component) keys.push_back(component);
  return components_ = std::make_shared<const std::vector<uint64_t>>(std::move(keys));
}

bool WorkOffers::needs_targets(const cluster::Holding* theirs) {
  return theirs != nullptr && !std::ranges::includes(*components(), theirs->components);
}

std::optional<cluster::Holding> WorkOffers::own_holding(const cluster::Holding* theirs) {
  cluster::Holding holding{*components()};
  if (holding.components.size() > cluster::held_components_max) return std::nullopt;
  if (!needs_targets(theirs)) return holding;
  const MutexLock lock(mutex_);
  if (!targets_) {
    targets_.emplace();
    for (const auto& [component, offer] : own_)
      targets_->insert(targets_->end(), offer.targets.begin(), offer.targets.end());
    std::ranges::sort(*targets_);
  }
  if (targets_->size() <= cluster::held_targets_max) holding.targets = targets_;
  return holding;
}

bool WorkOffers::take_news_of_targets() {
  const MutexLock lock(mutex_);
  return std::exchange(has_news_of_targets_, false);
}

std::shared_ptr<const cluster::Holdings> WorkOffers::of_others() const {
  const MutexLock lock(mutex_);
  return of_others_;
}

void WorkOffers::set_of_others(std::shared_ptr<const cluster::Holdings> holdings) {
  const MutexLock lock(mutex_);
  of_others_ = std::move(holdings);
}

cluster::Holders WorkOffers::holders_of(std::string_view component, const std::string& self) const {
  const uint64_t key = cluster::string_key(component);
  const MutexLock lock(mutex_);
  const auto offer = own_.find(key);
  return {self, of_others_, {key, offer != own_.end() ? offer->second.kind : 0}};
}

}  // namespace alloy
