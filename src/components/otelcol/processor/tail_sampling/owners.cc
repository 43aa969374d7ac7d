#include "components/otelcol/processor/tail_sampling/owners.h"

#include <algorithm>

namespace alloy::otelcol::tail_sampling {

void Owners::set_view(std::shared_ptr<const ClusterView> view) {
  const auto takes_part = [](const std::shared_ptr<const ClusterView>& in, const auto& node) {
    return in && std::ranges::binary_search(in->ring.names(), node);
  };
  // A node that has rejoined the cluster is no longer excluded.
  std::erase_if(left_out_, [&](const std::string& node) {
    return !takes_part(view_, node) || !takes_part(view, node);
  });
  view_ = std::move(view);
  make_ring();
}

void Owners::leave_out(const std::string& node) {
  if (left_out_.insert(node).second) make_ring();
}

void Owners::take_back(const std::string& node) {
  if (left_out_.erase(node) > 0) make_ring();
}

void Owners::make_ring() {
  ring_ = view_ ? view_->ring : cluster::Ring();
  self_ = view_ ? view_->self : std::string();
  if (left_out_.empty()) return;
  std::vector<std::string> names = ring_.names();
  std::erase_if(names, [this](const std::string& name) { return left_out_.contains(name); });
  ring_ = cluster::Ring(std::move(names));
}

}  // namespace alloy::otelcol::tail_sampling
