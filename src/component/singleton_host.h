// Tells a component whether it runs on only one node of a cluster, and so may run on another later.
#pragma once

#include "component/component.h"

namespace alloy {

// The runtime's component hosts implement this interface.
class SingletonHost : public ComponentHost {
 public:
  virtual bool is_singleton() const = 0;
  // Returns the group of singletons that is the component's only source of data, or null.
  virtual std::shared_ptr<const std::vector<uint64_t>> followed_singletons() const = 0;
};

// Tells whether the component is a singleton, or is in a custom component or `foreach` that is.
inline bool is_singleton(ComponentHost& host) {
  const auto* const singleton = dynamic_cast<SingletonHost*>(&host);
  return singleton != nullptr && singleton->is_singleton();
}

}  // namespace alloy
