#include "components/shared/exporter/scrape_thread.h"

#include <utility>

namespace alloy {

AnyExecutor ScrapeThread::strand() {
  const MutexLock lock(mutex_);
  if (!own_) {
    if (auto created = Executor::create(1)) own_ = *std::move(created);
  }
  return own_ ? own_->any() : usual_.strand();
}

AnyExecutor scraping_strand(const Services& services, Executor& usual) {
  auto* thread = services.find<ScrapeThread>();
  return thread != nullptr ? thread->strand() : usual.strand();
}

}  // namespace alloy
