// Decides when a cache of label sets is emptied. If a label differs in each line, no set is asked
// for twice, and a large table only makes each search wait for memory. So a cache that has filled
// up in vain stays small for a while, and then gets its full size again.
#pragma once

#include <cstddef>

namespace alloy::loki {

class CacheLimit {
 public:
  explicit CacheLimit(size_t size_max) : size_max_(size_max) {}

  void note_hit() { ++hits_; }
  bool is_reached(size_t size) const {
    return size >= (small_rounds_ > 0 ? small_size : size_max_);
  }
  // Notes that the cache was emptied at this size.
  void note_emptied(size_t size) {
    const bool was_in_vain = hits_ < size / 8;
    small_rounds_ = !was_in_vain ? 0 : small_rounds_ > 0 ? small_rounds_ - 1 : small_rounds_max;
    hits_ = 0;
  }

 private:
  static constexpr size_t small_size = 512;
  static constexpr int small_rounds_max = 500;

  size_t size_max_;
  size_t hits_ = 0;
  int small_rounds_ = 0;  // The cache stays small until it has been emptied this many more times.
};

}  // namespace alloy::loki
