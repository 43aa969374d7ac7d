// Maps the instruction offsets of a function to their origin, such as the source line.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace alloy::pyroscope::ebpf {

class OffsetTable {
 public:
  // Sets the value from `offset` up to the next higher offset. Calls mostly come in order.
  void add(int64_t offset, uint64_t value) {
    entries_.insert(std::ranges::upper_bound(entries_, offset, {}, &Entry::offset),
                    Entry{offset, value});
  }
  // Returns the value of the last entry at or before `offset`, or nothing if there is none.
  std::optional<uint64_t> at(int64_t offset) const {
    const auto next = std::ranges::upper_bound(entries_, offset, {}, &Entry::offset);
    if (next == entries_.begin()) return std::nullopt;
    return std::prev(next)->value;
  }

 private:
  struct Entry {
    int64_t offset = 0;
    uint64_t value = 0;
  };
  std::vector<Entry> entries_;
};

}  // namespace alloy::pyroscope::ebpf
