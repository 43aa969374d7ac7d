// Finds the few patterns that may name a path. A source can have a pattern for each of many
// thousand logs, and asks about each of their paths.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "signals/targets.h"

namespace alloy::file_tail {

inline constexpr std::string_view path_label = "__path__";

// Returns the text with which all paths of a pattern begin.
std::string_view fixed_start(std::string_view pattern);

// This class is thread-safe. It indexes each list when it is first asked about it.
class PatternIndex {
 public:
  // Returns the patterns with whose fixed start the path begins, in the order of the list.
  std::vector<const Target*> candidates(const TargetList& patterns, std::string_view path);

 private:
  struct Starts {
    std::multimap<std::string_view, const Target*> patterns;
    std::set<size_t> lengths;
  };

  Mutex mutex_;
  std::map<std::weak_ptr<const Targets>, Starts, std::owner_less<>> lists_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
