// The offsets in CPython's structures that lead to the functions that a thread runs. From 3.13 on,
// CPython publishes them (_Py_DebugOffsets); older ones are known from their headers.
#pragma once

#include <cstdint>
#include <optional>

#include "components/pyroscope/ebpf/python/python_lines.h"
#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

// Offsets within the structures, in bytes.
struct PythonLayout {
  uint32_t runtime_interpreters = 0;  // The offset of the first interpreter in _PyRuntime.
  uint32_t interpreter_next = 0;
  uint32_t interpreter_threads = 0;
  uint32_t thread_next = 0;
  // The address of the C library's structure for the thread.
  uint32_t thread_handle = 0;
  // The kernel's id of the thread; 0: unknown.
  uint32_t thread_id = 0;
  uint32_t thread_frame = 0;
  // If the thread points to a holder of its frame, this is the frame's offset in the holder.
  std::optional<uint32_t> frame_in_holder;

  uint32_t frame_caller = 0;
  uint32_t frame_code = 0;
  uint32_t frame_instruction = 0;
  // The offset of a frame's owner byte, which marks calls from C; 0 if this version has none.
  uint32_t frame_owner = 0;

  // The fields that identify a function lie between this offset and the line table.
  uint32_t code_first_line = 0;
  uint32_t code_file = 0;
  uint32_t code_name = 0;
  uint32_t code_line_table = 0;
  // The bytecode's offset in a code object; 0 if frames hold an instruction index, not an address.
  uint32_t code_instructions = 0;
  uint32_t bytes_per_instruction = 1;
  PythonLineTable line_table = PythonLineTable::locations;

  uint32_t bytes_size = 16;
  uint32_t bytes_data = 32;
  uint32_t text_length = 16;
  uint32_t text_state = 32;
  uint32_t text_kind_bit = 2;  // The first of the state's bits that tell how wide characters are.
  uint32_t text_data = 48;     // The offset of the characters in an ASCII string.
  uint32_t wide_text_data = 72;
};

// Returns the layout of Python 3.`minor`, or nothing if it is unknown. `runtime` is _PyRuntime.
std::optional<PythonLayout> python_layout(int minor, uint64_t runtime, RemoteMemory& memory);

}  // namespace alloy::pyroscope::ebpf
