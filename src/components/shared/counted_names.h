// Limits the number of names from outside that become labels of metrics. Names beyond the limit are
// counted together, so that nobody who can send payloads can create any number of series.
#pragma once

#include <set>
#include <utility>

#include "base/mutex.h"

namespace alloy {

// The methods may be called from any thread.
template <class Name>
class CountedNames {
 public:
  explicit CountedNames(Name others, size_t names_max = 1000)
      : others_(std::move(others)), names_max_(names_max) {}

  // Returns the label value for a name. The same name always gets the same value.
  Name of(Name name) {
    const MutexLock lock(mutex_);
    if (known_.contains(name)) return name;
    if (known_.size() >= names_max_) return others_;
    known_.insert(name);
    return name;
  }

 private:
  const Name others_;
  const size_t names_max_;
  Mutex mutex_;
  std::set<Name> known_ GUARDED_BY(mutex_);
};

}  // namespace alloy
