#include "runtime/singleton_election.h"

namespace alloy::runtime {

bool SingletonElection::look() const {
  return cluster_ == nullptr || cluster_->view()->runs_singletons();
}

bool SingletonElection::is_elected() {
  if (cluster_ != nullptr) cluster_->offer_singletons();
  const MutexLock lock(mutex_);
  if (!answer_) answer_ = look();
  return *answer_;
}

void SingletonElection::follow(std::function<void()> changed) {
  if (cluster_ == nullptr) return;
  subscription_ = cluster_->subscribe([this, changed = std::move(changed)] {
    {
      const MutexLock lock(mutex_);
      if (!answer_ || *answer_ == look()) return;
      answer_ = !*answer_;
    }
    changed();
  });
}

}  // namespace alloy::runtime
