// Remembers the access guards of each port, so that their removal is also noticed when another
// component takes the port over, as happens when a label changes.
#pragma once

#include "base/mutex.h"
#include "schema/guards/guards.h"

namespace alloy::runtime {

// This class is thread-safe.
class GuardedPorts {
 public:
  // Returns a warning for each authentication setting that one of these ports had and now lacks.
  std::set<std::string> take_over(const GuardsByPort& ports) {
    std::set<std::string> warnings;
    const MutexLock lock(mutex_);
    for (const auto& [port, guards] : ports) {
      for (const std::string& former : std::exchange(ports_[port], guards))
        if (!guards.contains(former)) warnings.insert(removed_guard_warning(former));
    }
    return warnings;
  }

 private:
  Mutex mutex_;
  GuardsByPort ports_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
