// Interns immutable values, so that all holders of equal values share one object.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "base/mutex.h"

namespace alloy {

// Values that nobody uses any more are removed whenever the table has doubled in size.
template <class T>
class SharedValues {
 public:
  std::shared_ptr<const T> get(const T& value) {
    const MutexLock lock(mutex_);
    auto& held = known_[value];
    auto found = held.lock();
    if (found == nullptr) held = found = std::make_shared<const T>(value);
    if (known_.size() > size_checked_) {
      std::erase_if(known_, [](const auto& entry) { return entry.second.expired(); });
      size_checked_ = 2 * known_.size() + 64;
    }
    return found;
  }

 private:
  Mutex mutex_;
  std::map<T, std::weak_ptr<const T>> known_ GUARDED_BY(mutex_);
  size_t size_checked_ GUARDED_BY(mutex_) = 64;
};

// Returns the process-wide shared object that equals this value. It is thread-safe.
template <class T>
std::shared_ptr<const T> shared_value(const T& value) {
  // The table is never destroyed, because static objects that use it may be destroyed later.
  static auto& table = *new SharedValues<T>();
  return table.get(value);
}

}  // namespace alloy
