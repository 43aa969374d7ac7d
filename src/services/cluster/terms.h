// Finds out from when until when a key belongs to this node, as far as a view of the cluster knows.
#pragma once

#include "cluster/placement.h"
#include "services/cluster/cluster.h"

namespace alloy {

// `step` is a view or one of its steps.
const std::string* usual_owner(const auto& step, uint64_t key, std::string_view zone) {
  return step.placement ? step.placement->owner(key, zone) : step.ring.owner(key);
}

// `owner_in` returns the key's owner in the view or in one of its steps, or null if there is none.
std::optional<ClusterTerm> find_term(const ClusterView& view, const auto& owner_in) {
  if (!view.is_ready) return std::nullopt;
  const auto is_self = [&](const std::string* node) {
    return node == nullptr || *node == view.self;
  };
  const std::string* last = owner_in(view);
  bool is_own = is_self(last);
  ClusterTerm term;
  for (const ClusterView::Step& step : view.steps) {
    const std::string* next = owner_in(step);
    if (is_self(next) == is_own) {
      last = next;
      continue;
    }
    const std::string* other = is_own ? next : last;
    const bool is_announced = other == nullptr || !view.unannounced.contains(*other);
    if (is_own) {
      // It is handed over to a stranger, who has begun already.
      if (!is_announced) return std::nullopt;
      term.until = step.from;
      return term;
    }
    is_own = true;
    last = next;
    if (is_announced) term.from = step.from;
  }
  if (!is_own) return std::nullopt;
  return term;
}

}  // namespace alloy
