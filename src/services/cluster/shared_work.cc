#include "services/cluster/shared_work.h"

#include "cluster/offers.h"

namespace alloy {

Cluster::Subscription offer_work(const Options& component, std::string_view description) {
  auto* const service = component.services.find<Cluster>();
  if (service == nullptr) return {};
  return service->offer_component(cluster::string_key(component.global_id()), description);
}

std::shared_ptr<const ClusterView> view_for(const Options& component, const Cluster& cluster) {
  return view_for(cluster::string_key(component.global_id()), cluster.view());
}

std::shared_ptr<const ClusterView> view_for(uint64_t component,
                                            std::shared_ptr<const ClusterView> view) {
  if (!view->offers) return view;
  std::set<std::string, std::less<>> lacking;
  for (const auto& [name, offer] : view->offers->of_others) {
    if (offer.components && !offer.components->contains(component) &&
        !view->offers->may_be_renamed(component, *offer.components))
      lacking.insert(name);
  }
  if (lacking.empty()) return view;
  auto narrowed = std::make_shared<ClusterView>(*view);
  narrowed->lacking = std::move(lacking);
  narrowed->heirs[view->self] = cluster::string_key(view->self);
  for (const auto& [name, offer] : view->offers->of_others) {
    if (offer.components && offer.components->contains(component))
      narrowed->heirs[name] = cluster::string_key(name);
  }
  return narrowed;
}

}  // namespace alloy
