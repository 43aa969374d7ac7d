#include "components/shared/outgoing/sending_threads.h"

#include <utility>

#include "base/system/usable_cores.h"

namespace alloy::outgoing {

Executor& SendingThreads::executor() {
  const MutexLock lock(mutex_);
  if (own_.size() < usable_cores()) {
    if (auto created = Executor::create(1)) own_.push_back(*std::move(created));
  }
  return own_.empty() ? usual_ : *own_[given_++ % own_.size()];
}

Executor& sending_executor(const Services& services, Executor& usual) {
  auto* threads = services.find<SendingThreads>();
  return threads != nullptr ? threads->executor() : usual;
}

}  // namespace alloy::outgoing
