// This part of TailedTargets lets a target that only has other labels than before keep its reader.
#include <algorithm>

#include "components/shared/file_tail/targets.h"

namespace alloy::file_tail {

TailEnvironment::Keys TailedTargets::keys_of(const std::string& path) const {
  TailEnvironment::Keys keys;
  const auto add = [&](const auto& tails) {
    for (auto at = tails.lower_bound({path, ""}); at != tails.end() && at->first.path == path; ++at)
      keys.push_back(at->first);
  };
  const MutexLock lock(mutex_);
  add(tails_);
  add(retired_);
  return keys;
}

// Returns the new labels of logs that no search finds, since a rotation has left no new file yet.
TailedTargets::Labels TailedTargets::find_missing(const Labels& wanted) const {
  const FileSearch& search = *previous_;
  if (search.would_find) return {};
  std::vector<PositionKey> missing;
  std::set<std::string, std::less<>> new_labels;
  for (const auto& [key, labels] : wanted) new_labels.insert(key.labels);
  const auto add = [&](const auto& entry) {
    const auto& [key, tail] = entry;
    new_labels.erase(key.labels);
    const auto next = wanted.lower_bound({key.path, ""});
    if (!tail->is_retired() && (next == wanted.end() || next->first.path != key.path))
      missing.push_back(key);
  };
  MutexLock lock(mutex_);
  std::ranges::for_each(tails_, add);
  std::ranges::for_each(retired_, add);
  lock.unlock();
  if (missing.empty()) return {};
  // A local.file_match is taken to serve this component if its labels have just come here.
  std::vector<Target> patterns;
  if (search.has_patterns) {
    patterns.assign(search.targets.begin(), search.targets.end());
  } else if (options_.table != nullptr && !new_labels.empty()) {
    for (const TargetList& list : options_.table->patterns())
      for (const Target& each : list)
        if (new_labels.contains(public_labels(each).describe())) patterns.push_back(each);
  }
  Labels found;
  for (const PositionKey& key : missing) {
    const auto finds_it = [&](const Target& each) { return has_pattern_for(each, key.path); };
    const auto pattern = std::ranges::find_if(patterns, finds_it);
    if (pattern == patterns.end() || search.find_pattern(key, options_.table)) continue;
    LabelSet labels = public_labels(*pattern);
    PositionKey next{key.path, labels.describe()};
    found.emplace(std::move(next), std::move(labels));
  }
  return found;
}

// Gives each new key of `next` the reader of its path, if that reader isn't wanted any more. A
// reader that awaits its file counts too, or both would read that file when it comes.
void TailedTargets::relabel(const Labels& next, const Labels& wanted) {
  const auto take_from = [&](auto& tails, const PositionKey& key, const LabelSet& labels) {
    for (auto at = tails.lower_bound({key.path, ""});
         at != tails.end() && at->first.path == key.path; ++at) {
      if (wanted.contains(at->first) || next.contains(at->first) || at->second->is_retired())
        continue;
      auto node = tails.extract(at);
      node.key() = key;
      node.mapped()->set_key(key, series_of(key, labels));
      queue_.wake(node.mapped());
      tails.insert(std::move(node));
      return true;
    }
    return false;
  };
  const MutexLock lock(mutex_);
  for (const auto& [key, labels] : next)
    if (!tails_.contains(key) && !retired_.contains(key) && !take_from(tails_, key, labels))
      take_from(retired_, key, labels);
}

}  // namespace alloy::file_tail
