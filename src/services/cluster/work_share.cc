#include "services/cluster/work_share.h"

#include "services/cluster/terms.h"

namespace alloy {

WorkShare::WorkShare(WorkOffers* offers, std::string_view component)
    : offers_(offers), component_(cluster::string_key(component)) {}

void WorkShare::withdraw() {
  if (place_) offers_->remove(*place_);
  place_.reset();
}

WorkShare::Division::Division(WorkShare& share, const ClusterView& view, std::string_view kind)
    : share_(share),
      view_(view),
      work_{share.component_, cluster::string_key(kind)},
      holders_(view.self, share.offers_ != nullptr ? share.offers_->of_others() : nullptr, work_) {}

WorkShare::Division::~Division() {
  if (share_.offers_ == nullptr) return;
  if (!share_.place_) share_.place_ = share_.offers_->add(share_.component_);
  share_.offers_->replace(*share_.place_, {work_.kind, std::move(own_)});
  // The others must know before the change, or they would stand in for this node from then on.
  if (!view_.steps.empty()) share_.offers_->hurry_();
}

std::optional<ClusterTerm> WorkShare::Division::term(uint64_t key, std::string_view zone) {
  const auto term = find_term(view_, [&](const auto& step) {
    return holders_.owner(key, usual_owner(step, key, zone), step.ring);
  });
  if (term) own_.push_back(work_.listed_key(key));
  return term;
}

bool WorkShare::Division::owns(uint64_t key, std::string_view zone) {
  const std::string* owner = holders_.owner(key, view_.owner(key, zone), view_.ring);
  const bool is_own = view_.is_ready && (owner == nullptr || *owner == view_.self);
  // A target that is about to come here is listed too.
  if (!term(key, zone) && is_own) own_.push_back(work_.listed_key(key));
  return is_own;
}

}  // namespace alloy
