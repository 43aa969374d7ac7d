// Remembers the parts that backends took of requests that failed because of another backend. Their
// senders send the whole request again; these parts aren't sent twice.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "base/mutex.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::loadbalancing {

// From any thread.
class TakenParts {
 public:
  static size_t key_of(otlp::Signal signal, std::string_view encoded) {
    return std::hash<std::string_view>()(encoded) + static_cast<size_t>(signal);
  }

  void remember(size_t part) {
    const MutexLock lock(mutex_);
    if (!parts_.insert(part).second) return;
    order_.push_back(part);
    if (order_.size() <= parts_max) return;
    parts_.erase(order_.front());
    order_.pop_front();
  }
  // Tells whether the part was taken earlier. The same part counts as new after that.
  bool claim(size_t part) {
    const MutexLock lock(mutex_);
    if (parts_.erase(part) == 0) return false;
    std::erase(order_, part);
    return true;
  }

 private:
  // Senders that don't come back leave theirs behind.
  static constexpr size_t parts_max = 10'000;

  Mutex mutex_;
  std::unordered_set<size_t> parts_ GUARDED_BY(mutex_);
  std::deque<size_t> order_ GUARDED_BY(mutex_);  // The oldest comes first.
};

// The parts of one request. They are remembered if it fails, also those that are taken later.
class PartsOfRequest {
 public:
  explicit PartsOfRequest(std::shared_ptr<TakenParts> all) : all_(std::move(all)) {}

  void add_taken(size_t part) {
    const MutexLock lock(mutex_);
    has_failed_ ? all_->remember(part) : taken_.push_back(part);
  }
  void fail() {
    const MutexLock lock(mutex_);
    has_failed_ = true;
    for (const size_t part : taken_) all_->remember(part);
    taken_.clear();
  }

 private:
  const std::shared_ptr<TakenParts> all_;
  Mutex mutex_;
  std::vector<size_t> taken_ GUARDED_BY(mutex_);
  bool has_failed_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::otelcol::loadbalancing
