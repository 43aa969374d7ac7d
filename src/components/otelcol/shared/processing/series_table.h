// Remembers state for each series of data points, up to a limit.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <unordered_map>
#include <utility>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "base/metrics.h"
#include "ottl/context.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol {

// Makes keys of everything that tells a series from others, for the points of one batch.
class SeriesKeys {
 public:
  // `sender` is from Processor::sender_of(), and `owner` from SeriesOwners.
  explicit SeriesKeys(std::string_view sender = {}, uint64_t owner = 0) {
    sender_.add(sender).add(owner);
  }

  otlp::Digest of(const ottl::Context& context, const otlp::Metric& metric,
                  const otlp::Attributes& attributes);

 private:
  otlp::Digest sender_;
  // The points of a metric come one after another, so what they share is only read once.
  const otlp::Lazy<otlp::Resource>* resource_ = nullptr;
  otlp::Digest of_resource_;
  const otlp::Metric* metric_ = nullptr;
  otlp::Digest of_metric_;
};

// Series without points for some time are forgotten. The table isn't thread-safe. A `State` that
// owns memory reports it with bytes(), since the sender of a point decides its size.
template <class State>
class SeriesTable {
 public:
  // `memory` is null where there is no budget.
  explicit SeriesTable(MemoryBudget* memory) : memory_(memory) {}

  // Returns the state of the series, or null if the series is unknown.
  State* find(const otlp::Digest& key, SteadyTime now) {
    weigh_newest();
    const auto found = entries_.find(key);
    if (found == entries_.end()) return nullptr;
    found->second->seen = now;
    by_age_.splice(by_age_.end(), by_age_, found->second);
    return &found->second->state;
  }
  // Returns null if the series is new and the table is full.
  State* find_or_add(const otlp::Digest& key, SteadyTime now, size_t size_max) {
    if (State* known = find(key, now)) return known;
    return is_full(size_max) ? nullptr : &add(key, now);
  }
  // In a full table, a new series replaces the one idle for longest, which is counted. If only
  // memory is short, an active series stays, and the new one is counted and gets null: series come
  // in a cycle, so each would evict the next.
  State* find_or_replace(const otlp::Digest& key, SteadyTime now, size_t size_max,
                         Counter& replaced) {
    constexpr Duration idle_min = std::chrono::minutes(5);
    if (State* known = find(key, now)) return known;
    if (is_full(size_max) && !by_age_.empty()) {
      replaced.add();
      if (entries_.size() < size_max && now - by_age_.front().seen < idle_min) return nullptr;
      forget_oldest();
    }
    return &add(key, now);
  }
  void forget(SteadyTime last_seen_before) {
    while (!by_age_.empty() && by_age_.front().seen < last_seen_before) forget_oldest();
  }
  size_t size() const { return entries_.size(); }
  void clear() {
    entries_.clear();
    by_age_.clear();
    bytes_ = 0;
  }
  // Calls `each(state)` for all series, in the order in which they were last seen.
  void for_each(const auto& each) {
    for (Entry& entry : by_age_) each(entry.state);
  }

 private:
  struct Entry {
    otlp::Digest key;
    SteadyTime seen;
    State state;
    size_t bytes = 0;
  };
  using ByAge = std::list<Entry>;  // The least recently updated entries come first.

  // A large table stops growing early, or memory would stay high and all input would be refused.
  bool is_full(size_t size_max) const {
    return entries_.size() >= size_max || (memory_ != nullptr && bytes_ > memory_->limit() / 16 &&
                                           memory_->is_at_least(MemoryLevel::tight));
  }
  // Callers change a series' state after the lookup, so its size is measured at the next lookup.
  void weigh_newest() {
    if (by_age_.empty()) return;
    Entry& newest = by_age_.back();
    size_t bytes = entry_bytes_min;
    if constexpr (!std::is_trivially_copyable_v<State>)
      bytes = std::max(bytes, newest.state.bytes());
    bytes_ += bytes - std::exchange(newest.bytes, bytes);
  }
  State& add(const otlp::Digest& key, SteadyTime now) {
    by_age_.push_back({.key = key, .seen = now, .state = {}});
    entries_.emplace(key, std::prev(by_age_.end()));
    return by_age_.back().state;
  }
  void forget_oldest() {
    bytes_ -= by_age_.front().bytes;
    entries_.erase(by_age_.front().key);
    by_age_.pop_front();
  }

  static constexpr size_t entry_bytes_min = 256;

  MemoryBudget* const memory_;
  size_t bytes_ = 0;  // The total size of all entries.
  ByAge by_age_;
  std::unordered_map<otlp::Digest, typename ByAge::iterator, otlp::DigestHash> entries_;
};

}  // namespace alloy::otelcol
