// Lets a refresh take its unchanged targets from the last list. Otherwise both lists would be in
// memory in full until the refresh has ended.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "signals/targets.h"

namespace alloy {

class FormerTargets {
 public:
  explicit FormerTargets(const std::vector<Target>& targets = {}) {
    by_hash_.reserve(targets.size());
    for (const Target& target : targets) by_hash_.emplace_back(target.hash(), target);
    std::ranges::sort(by_hash_, {}, &Entry::first);
  }

  // While a Scope lives, targets that this thread builds are looked up in the former list.
  class Scope {
   public:
    explicit Scope(const FormerTargets* former) : outer_(std::exchange(current_, former)) {}
    ~Scope() { current_ = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    const FormerTargets* const outer_;
  };

  // Returns the former target that equals `fresh`, or else `fresh`.
  static Target share(Target fresh) {
    if (current_ == nullptr) return fresh;
    const std::vector<Entry>& all = current_->by_hash_;
    const auto found = std::ranges::lower_bound(all, fresh.hash(), {}, &Entry::first);
    return found != all.end() && found->second == fresh ? found->second : fresh;
  }

 private:
  using Entry = std::pair<uint64_t, Target>;

  static inline constinit thread_local const FormerTargets* current_ = nullptr;
  std::vector<Entry> by_hash_;
};

}  // namespace alloy
