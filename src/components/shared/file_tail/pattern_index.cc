#include "components/shared/file_tail/pattern_index.h"

#include <algorithm>
#include <ranges>

namespace alloy::file_tail {

std::string_view fixed_start(std::string_view pattern) {
  // Only an absolute pattern without "..", "/./" or "//" has a fixed start.
  const bool is_plain = pattern.starts_with('/') && !pattern.contains("..") &&
                        !pattern.contains("/./") && !pattern.contains("//");
  if (!is_plain) return "";
  pattern = pattern.substr(0, pattern.find_first_of("*?[{\\"));
  return pattern.substr(0, pattern.find_last_not_of("/.") + 1);
}

std::vector<const Target*> PatternIndex::candidates(const TargetList& patterns,
                                                    std::string_view path) {
  std::vector<const Target*> found;
  if (path.contains("//")) {  // With "//", a path may match patterns that begin differently.
    for (const Target& pattern : patterns) found.push_back(&pattern);
    return found;
  }
  const MutexLock lock(mutex_);
  const auto [list, is_new] = lists_.try_emplace(patterns.pointer());
  Starts& starts = list->second;
  if (is_new) {
    std::erase_if(lists_, [](const auto& entry) { return entry.first.expired(); });
    for (const Target& pattern : patterns) {
      const std::string_view start = fixed_start(pattern.get(path_label));
      starts.patterns.emplace(start, &pattern);
      starts.lengths.insert(start.size());
    }
  }
  for (const size_t length : starts.lengths) {
    if (length > path.size()) break;
    const auto [begin, end] = starts.patterns.equal_range(path.substr(0, length));
    for (const auto& [start, pattern] : std::ranges::subrange(begin, end)) found.push_back(pattern);
  }
  std::ranges::sort(found);
  return found;
}

}  // namespace alloy::file_tail
