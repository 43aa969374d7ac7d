// Decides whether this node of a cluster runs the singletons. They all run on the same node, so
// that they can refer to each other, and one can be inside another.
#pragma once

#include <functional>
#include <optional>

#include "base/mutex.h"
#include "services/cluster/cluster.h"

namespace alloy::runtime {

class SingletonElection {
 public:
  // Without a cluster, this node is always elected.
  explicit SingletonElection(Cluster* cluster) : cluster_(cluster) {}

  // After the first call, the answer only changes together with a call of `changed`. Thread-safe.
  bool is_elected();
  // Until end(), `changed` is called when an answer that was given has become wrong. It must only
  // queue work.
  void follow(std::function<void()> changed);
  void end() { subscription_ = {}; }

 private:
  bool look() const;

  Cluster* const cluster_;
  Mutex mutex_;
  std::optional<bool> answer_ GUARDED_BY(mutex_);
  Cluster::Subscription subscription_;
};

}  // namespace alloy::runtime
