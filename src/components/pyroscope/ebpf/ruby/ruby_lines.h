// The lines of the source text that Ruby's instructions come from. A set of positions says where
// another line begins, and has counts in between to be searched fast (iseq.c, "succinct").
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace alloy::pyroscope::ebpf {

struct RubyLines {
  // For each of the first 54 positions, the set stores the count up to it directly.
  static constexpr uint64_t counted_positions = 54;
  static constexpr uint64_t counts_bytes = 48;
  // Blocks follow, each with the bits of this many positions.
  static constexpr uint64_t block_positions = 512;
  static constexpr uint64_t block_bytes = 80;

  std::string positions;
  std::vector<int32_t> lines;  // One line number for each position in the set.

  // The line of an instruction by its index; 0 if nobody knows.
  int64_t at(uint64_t index) const;
};

}  // namespace alloy::pyroscope::ebpf
