#include "runtime/reload/module_offers.h"

#include "runtime/reload/preparation.h"

namespace alloy::runtime {

ModuleOffers::ModuleOffers(const std::shared_ptr<Module>& root) {
  for (const auto& [id, running] : nodes_of(root)) {
    const auto node = std::dynamic_pointer_cast<ImportNode>(running.member.node);
    const auto offer = node != nullptr ? node->open_offer() : std::nullopt;
    if (!offer) continue;
    if (offer->refusal.empty()) {
      new_.emplace_back(node, offer->content);
    } else {
      has_refused_ = true;
    }
  }
}

void ModuleOffers::refuse_new(std::string_view reason) const {
  for (const auto& [node, content] : new_) node->refuse_offer(content, reason);
}

}  // namespace alloy::runtime
