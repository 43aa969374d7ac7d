#include "components/pyroscope/shared/profiles_thread.h"

#include <utility>

namespace alloy::pyroscope {

Executor& ProfilesThread::executor() {
  const MutexLock lock(mutex_);
  if (!own_) {
    if (auto created = Executor::create(1)) own_ = *std::move(created);
  }
  return own_ ? *own_ : usual_;
}

Executor& profiles_executor(const Services& services, Executor& usual) {
  auto* thread = services.find<ProfilesThread>();
  return thread != nullptr ? thread->executor() : usual;
}

}  // namespace alloy::pyroscope
