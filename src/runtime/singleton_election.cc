#include "runtime/singleton_election.h"

namespace alloy::runtime {

// A node waits for --cluster.wait-for-size, which keeps the smaller side of a split from running
// its own singletons.
bool SingletonElection::look() const {
  if (cluster_ == nullptr) return true;
  const auto view = cluster_->view();
  return view->is_ready && view->leads(cluster::string_key("singletons"));
}

bool SingletonElection::is_elected() {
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
