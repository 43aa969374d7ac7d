// The frames of a stack as it is kept until its profile is made: addresses, with a marker in front
// of those of the kernel, of the program and of its script.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "components/pyroscope/ebpf/sample_ring.h"
#include "components/pyroscope/ebpf/script_places.h"
#include "components/pyroscope/ebpf/script_stacks.h"

namespace alloy::pyroscope::ebpf {

enum class FrameKind : uint8_t { kernel, program, script };

// Calls `visit(kind, address)` for each frame, the innermost first. Return addresses are reduced by
// one, to lie within the call. Script lines have a number instead of an address.
template <class Visit>
void visit_frames(const std::vector<uint64_t>& addresses, const Visit& visit) {
  FrameKind kind = FrameKind::program;
  bool is_innermost = true;
  for (const uint64_t address : addresses) {
    if (address >= marker_min) {
      kind = address == kernel_marker   ? FrameKind::kernel
             : address == script_marker ? FrameKind::script
                                        : FrameKind::program;
      is_innermost = address != caller_marker;  // Only callers' frames hold return addresses.
      continue;
    }
    const bool is_return = !std::exchange(is_innermost, false) && kind != FrameKind::script;
    visit(kind, is_return ? address - 1 : address);
  }
}

// Puts the functions of a script in the place of the frames that run them.
void put_script(const ScriptStack& script, ScriptPlaces& places, std::vector<uint64_t>& addresses);

}  // namespace alloy::pyroscope::ebpf
