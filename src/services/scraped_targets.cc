#include "services/scraped_targets.h"

namespace alloy {

std::shared_ptr<void> ScrapedTargets::add(std::string component_id, const ScrapeSource& source) {
  const WriteLock lock(mutex_);
  const auto place = sources_.emplace(std::move(component_id), &source);
  return {&place->second, [this, place](void*) {
            const WriteLock end(mutex_);
            sources_.erase(place);
          }};
}

void ScrapedTargets::each(const Visit& visit) const {
  const ReadLock lock(mutex_);
  for (const auto& [id, source] : sources_) visit(id, *source);
}

}  // namespace alloy
