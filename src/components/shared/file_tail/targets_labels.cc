// This part of TailedTargets lets a target that only has other labels than before keep its reader.
#include <algorithm>

#include "components/shared/file_tail/rotation/archives.h"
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

// Follows the patterns of logs that no search finds, since a rotation has left no new file yet.
void TailedTargets::relabel_missing(const Labels& wanted) {
  const FileSearch& search = *previous_;
  if (search.would_find) return;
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
  if (missing.empty()) return;
  // A local.file_match is assumed to feed this component if targets with its labels just arrived.
  std::vector<Target> patterns;
  if (search.has_patterns) {
    patterns.assign(search.targets.begin(), search.targets.end());
  } else if (!new_labels.empty()) {
    for (const TargetList& list : searches_)
      for (const Target& each : list)
        if (new_labels.contains(public_labels(each).describe())) patterns.push_back(each);
  }
  const TargetList serving(std::move(patterns));
  for (const PositionKey& key : missing) {
    const auto finds_it = [&](const Target* each) {
      return has_pattern_for(*each, key.path) &&
             !find_target({key.path, public_labels(*each).describe()});
    };
    const auto candidates = search.index->candidates(serving, key.path);
    const auto pattern = std::ranges::find_if(candidates, finds_it);
    if (pattern != candidates.end() && !search.find_pattern(key, searches_))
      move_reader(key, public_labels(**pattern));
  }
}

// Finds the logs that have been rotated away during a stop, while their labels were changed.
void TailedTargets::note_unmatched(std::span<const PositionKey> former,
                                   const HangingMounts& hanging) {
  for (const PositionKey& key : former) {
    if (hanging.concern(key.path) || inspect(key.path)) continue;
    const std::vector<ReadMark> marks = options_.marks->find(key);
    if (!marks.empty() && marks.back().handed_on_ns() == 0 &&
        !previous_->find_pattern(key, searches_) && count_rotated(directories_, key.path) > 0)
      unmatched_.push_back(key);
  }
  if (unmatched_.empty()) return;
  for (const PositionKey& key : former) former_labels_.insert(key.labels);
}

// Keeps logs whose labels match no pattern out of `inherited` until any new labels are known.
void TailedTargets::relabel_unmatched(std::vector<PositionKey>& inherited) {
  if (unmatched_.empty()) return;
  std::set<PositionKey> keys(inherited.begin(), inherited.end());
  for (const PositionKey& former : unmatched_) keys.erase(former);
  if (!awaits_targets()) {
    const std::vector<Target> patterns = previous_->serving_patterns(searches_);
    const auto were_there = [&](const std::string& text) { return former_labels_.contains(text); };
    for (const PositionKey& former : std::exchange(unmatched_, {})) {
      const std::vector<PositionKey> next = previous_->keys_under(patterns, former, were_there);
      const auto free = std::ranges::find_if(next, [&](const PositionKey& key) {
        return key == former || (!keys.contains(key) && options_.marks->find(key).empty());
      });
      if (free != next.end()) keys.insert(*free);
      if (free == next.end() && !has_counted_unmatched_) keys.insert(former);
    }
    former_labels_.clear();
  } else if (file_time_now() - begun_ns_ < first_targets_ns) {
    is_complete_ = false;
  } else if (!std::exchange(has_counted_unmatched_, true)) {
    // Logs without a target count as gone for now.
    keys.insert(unmatched_.begin(), unmatched_.end());
  }
  inherited.assign(keys.begin(), keys.end());
}

// Gives each new target the reader of its path, if that reader isn't wanted any more. Readers that
// wait for their file are included, or two readers would read that file.
void TailedTargets::relabel(const Labels& wanted) {
  for (const auto& [key, labels] : wanted) {
    if (find_target(key)) continue;
    for (const PositionKey& former : keys_of(key.path))
      if (!wanted.contains(former) && move_reader(former, labels)) break;
  }
}

// Gives a file's reader new labels. Returns false if the reader is ending.
bool TailedTargets::move_reader(const PositionKey& former, const LabelSet& labels) {
  const PositionKey key{former.path, labels.describe()};
  const auto move_in = [&](auto& tails) {
    const auto found = tails.find(former);
    if (found == tails.end() || found->second->is_retired()) return false;
    auto node = tails.extract(found);
    node.key() = key;
    node.mapped()->set_key(key, series_of(key, labels));
    queue_.wake(node.mapped());
    tails.insert(std::move(node));
    return true;
  };
  const MutexLock lock(mutex_);
  return move_in(tails_) || move_in(retired_);
}

}  // namespace alloy::file_tail
