// The lines of the source text that Ruby's instructions come from. A set of positions says where
// another line begins, and has counts in between to be searched fast (iseq.c, "succinct").
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace alloy::pyroscope::ebpf {

struct RubyLines {
  // Ruby's succinct bit vector stores the rank of each of its first 54 positions directly.
  static constexpr uint64_t counted_positions = 54;
  static constexpr uint64_t counts_bytes = 48;
  // After the direct counts come blocks, each with the bits of this many positions.
  static constexpr uint64_t block_positions = 512;
  static constexpr uint64_t block_bytes = 80;

  std::string positions;
  std::vector<int32_t> lines;  // One line number for each position in the set.

  // Returns the source line of the instruction with this index, or 0 if it is unknown.
  int64_t at(uint64_t index) const;
};

}  // namespace alloy::pyroscope::ebpf
