// Decodes the tables in which V8 notes where instructions come from.
#pragma once

#include <cstdint>
#include <string_view>

#include "components/pyroscope/ebpf/offset_table.h"

namespace alloy::pyroscope::ebpf {

// A place in a script, as the tables contain it.
struct V8Position {
  uint64_t bits = 0;

  // Returns the character offset in the script plus one; 0 if unknown or in V8's own sources.
  uint64_t character() const { return (bits & 1) != 0 ? 0 : bits >> 1 & ((1 << 30) - 1); }
  // The number of the inlined call that it belongs to, from 1 on; 0 if it wasn't inlined.
  uint64_t inlined_call() const { return bits >> 31 & UINT16_MAX; }
};

// Returns the bits of a V8Position for each offset in bytecode or optimised code. `flags` is as in
// V8Layout::position_flags.
OffsetTable read_v8_positions(std::string_view table, uint32_t flags);

struct V8Baseline {
  std::string_view table;     // The size of the machine code for each bytecode.
  std::string_view bytecode;  // The caller owns all three buffers.
  std::string_view sizes;     // The sizes of the bytecodes, as in V8Layout.
};
// Returns the offset in the bytecode for each offset in the baseline code that was made of it.
OffsetTable read_v8_baseline(const V8Baseline& baseline);

}  // namespace alloy::pyroscope::ebpf
