// Files that change together, like the keys of a ConfigMap, are noticed one after another. If their
// users followed each at once, a source's port could meet the tenant of the other version. So the
// controller lets changed texts and imports gather for a moment.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "base/mutex.h"

namespace alloy::runtime {

class Module;
class Node;

class GatheredChanges {
 public:
  // A load may remove the node meanwhile, whose ports must then be free.
  struct Change {
    std::weak_ptr<Module> module;
    std::weak_ptr<Node> node;
  };
  using All = std::map<const Node*, Change>;

  void add(std::weak_ptr<Module> module, const std::shared_ptr<Node>& node) {
    const MutexLock lock(mutex_);
    all_[node.get()] = {std::move(module), node};
  }
  All take() {
    const MutexLock lock(mutex_);
    return std::exchange(all_, {});
  }

 private:
  Mutex mutex_;
  All all_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
