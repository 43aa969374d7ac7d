// The traces that were decided last, so that spans which come late follow the decision.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <vector>

#include "components/otelcol/processor/tail_sampling/trace_key.h"

namespace alloy::otelcol::tail_sampling {

// Every arriving trace is looked up here, so lookups take one step: a hash table indexes a ring
// buffer, in which the newest trace replaces the oldest.
class DecidedTraces {
 public:
  void set_size(size_t size) {
    if (size == size_max_) return;
    std::vector<TraceKey> kept = all();
    if (kept.size() > size) kept.erase(kept.begin(), kept.end() - static_cast<ptrdiff_t>(size));
    size_max_ = size;
    ring_ = std::move(kept);
    oldest_ = 0;
    index_again();
  }
  bool has(const TraceKey& key) const { return !ring_.empty() && slots_[slot_of(key)] != vacant; }
  void add(const TraceKey& key) {
    if (size_max_ == 0 || has(key)) return;
    if (ring_.size() < size_max_) {
      ring_.push_back(key);
      if (ring_.size() * 2 > slots_.size()) return index_again();
      slots_[slot_of(key)] = static_cast<uint32_t>(ring_.size());
      return;
    }
    remove(slot_of(ring_[oldest_]));
    const size_t slot = slot_of(key);
    ring_[oldest_] = key;
    slots_[slot] = static_cast<uint32_t>(oldest_ + 1);
    oldest_ = (oldest_ + 1) % ring_.size();
  }
  // Returns all keys, oldest first.
  std::vector<TraceKey> all() const {
    std::vector<TraceKey> keys(ring_.size());
    std::rotate_copy(ring_.begin(), ring_.begin() + static_cast<ptrdiff_t>(oldest_), ring_.end(),
                     keys.begin());
    return keys;
  }

 private:
  static constexpr uint32_t vacant = 0;  // A used slot holds an index in the ring plus one.

  size_t home_of(const TraceKey& key) const { return hash_(key) & (slots_.size() - 1); }
  size_t after(size_t slot) const { return (slot + 1) & (slots_.size() - 1); }
  // Where the key is, or the free slot where it would go.
  size_t slot_of(const TraceKey& key) const {
    size_t slot = home_of(key);
    while (slots_[slot] != vacant && ring_[slots_[slot] - 1] != key) slot = after(slot);
    return slot;
  }
  // Empties a slot and shifts later keys of the probe sequence back, so that they are still found.
  void remove(size_t slot) {
    const size_t mask = slots_.size() - 1;
    for (size_t next = after(slot); slots_[next] != vacant; next = after(next)) {
      const size_t home = home_of(ring_[slots_[next] - 1]);
      if (((next - home) & mask) < ((next - slot) & mask)) continue;
      slots_[slot] = slots_[next];
      slot = next;
    }
    slots_[slot] = vacant;
  }
  void index_again() {
    constexpr size_t slots_min = 16;
    slots_.assign(std::bit_ceil(std::max(slots_min, ring_.size() * 2)), vacant);
    for (size_t i = 0; i < ring_.size(); ++i)
      slots_[slot_of(ring_[i])] = static_cast<uint32_t>(i + 1);
  }

  size_t size_max_ = 0;
  size_t oldest_ = 0;  // The index of the oldest key, once the ring is full.
  std::vector<TraceKey> ring_;
  std::vector<uint32_t> slots_;  // The size is a power of two, and at least twice the keys.
  TraceKeyHash hash_;
};

}  // namespace alloy::otelcol::tail_sampling
