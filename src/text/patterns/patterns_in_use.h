// Finds the program of a pattern that somebody still uses. Large configurations say the same few
// things in thousands of rules or instances, and a program takes from a kilobyte to megabytes.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"

namespace re2 {
class RE2;
}

namespace alloy {

// A thread-safe table of the compiled patterns that are in use.
class PatternsInUse {
 public:
  std::shared_ptr<const re2::RE2> find(const std::string& key) {
    const MutexLock lock(mutex_);
    const auto found = known_.find(key);
    return found == known_.end() ? nullptr : found->second.lock();
  }

  // Patterns that nobody uses any more are removed when the table has doubled in size.
  void add(const std::string& key, const std::shared_ptr<const re2::RE2>& pattern) {
    const MutexLock lock(mutex_);
    known_[key] = pattern;
    if (known_.size() < size_checked_) return;
    std::erase_if(known_, [](const auto& entry) { return entry.second.expired(); });
    size_checked_ = 2 * known_.size() + 64;
  }

 private:
  Mutex mutex_;
  std::map<std::string, std::weak_ptr<const re2::RE2>> known_ GUARDED_BY(mutex_);
  size_t size_checked_ GUARDED_BY(mutex_) = 64;
};

}  // namespace alloy
