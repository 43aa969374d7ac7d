// The layout of V8's objects. V8 tells debuggers a part of it in variables called v8dbg_*; the rest
// depends on its version.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "components/pyroscope/ebpf/native/elf_lookup.h"
#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

// Offsets are in bytes from the beginning of an object.
struct V8Layout {
  uint64_t version_address = 0;  // The address of V8's major version; it stays readable.

  // The type numbers of objects. All numbers below `first_other_type` are strings.
  uint32_t first_other_type = 0;
  uint32_t bytecode_type = 0;
  uint32_t code_type = 0;
  uint32_t instructions_type = 0;  // 0: machine code is part of the object that describes it.
  uint32_t scope_type = 0;
  uint32_t script_type = 0;
  uint32_t shared_type = 0;  // The type of V8's SharedFunctionInfo objects.

  uint32_t closure_shared = 0;
  uint32_t shared_name = 0;  // The function's name, or the scope that holds it.
  uint32_t shared_script = 0;
  uint32_t scope_variables = 0;
  bool has_position_before_variables = false;
  uint32_t bytecode_positions = 0;
  uint32_t bytecode_data = 0;
  uint32_t position_flags = 0;  // The number of flags in each entry of a table of positions.

  // The offset of optimised code's source data, or of baseline code's bytecode. Positions follow.
  uint32_t code_origin = 0;
  uint32_t code_start = 0;  // The machine code's offset; with `instructions_type`, its pointer's.
  uint32_t code_size = 0;
  // These are indexes into optimised code's DeoptimizationData. Inlined calls follow the function.
  uint32_t origin_literals = 0;
  uint32_t origin_shared = 0;

  // The size of each bytecode, for each of the three widths of operands; empty if unknown.
  std::string bytecode_sizes;
};

// Returns a V8 version's default offsets, which its symbols may override, or nothing for an unknown
// version. 1204 stands for 12.4.
std::optional<V8Layout> v8_layout_of_version(int64_t version);
// The symbols that v8_layout() needs.
std::span<const std::string_view> v8_names();
// `addresses` are those of v8_names(). Returns nothing for a version that isn't known.
std::optional<V8Layout> v8_layout(std::span<const NamedAddress> addresses, RemoteMemory& memory);

}  // namespace alloy::pyroscope::ebpf
