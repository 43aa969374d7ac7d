// Where CPython keeps what leads to the functions that a thread runs. Versions from 3.13 on tell it
// themselves (_Py_DebugOffsets); for older ones it is known from their headers.
#pragma once

#include <cstdint>
#include <optional>

#include "components/pyroscope/ebpf/python/python_lines.h"
#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

// Offsets within the structures, in bytes.
struct PythonLayout {
  uint32_t runtime_interpreters = 0;  // Within _PyRuntime, the first interpreter.
  uint32_t interpreter_next = 0;
  uint32_t interpreter_threads = 0;
  uint32_t thread_next = 0;
  // The address of the C library's structure for the thread.
  uint32_t thread_handle = 0;
  // The kernel's id of the thread; 0: unknown.
  uint32_t thread_id = 0;
  uint32_t thread_frame = 0;
  // If the thread points to where its frame is, the frame's place there.
  std::optional<uint32_t> frame_in_holder;

  uint32_t frame_caller = 0;
  uint32_t frame_code = 0;
  uint32_t frame_instruction = 0;
  // Tells what a frame stands for, from the first value on only for calls from C. 0: it doesn't.
  uint32_t frame_owner = 0;

  // The first of the parts that say which function it is; the table of lines is the last.
  uint32_t code_first_line = 0;
  uint32_t code_file = 0;
  uint32_t code_name = 0;
  uint32_t code_line_table = 0;
  // Where the instructions begin, if frames have their address; otherwise frames count them.
  uint32_t code_instructions = 0;
  uint32_t bytes_per_instruction = 1;
  PythonLineTable line_table = PythonLineTable::locations;

  uint32_t bytes_size = 16;
  uint32_t bytes_data = 32;
  uint32_t text_length = 16;
  uint32_t text_state = 32;
  uint32_t text_kind_bit = 2;  // The first of the state's bits that tell how wide characters are.
  uint32_t text_data = 48;     // Of texts in ASCII.
  uint32_t wide_text_data = 72;
};

// For the version 3.`minor`, whose _PyRuntime is at this address. None if it isn't known.
std::optional<PythonLayout> python_layout(int minor, uint64_t runtime, RemoteMemory& memory);

}  // namespace alloy::pyroscope::ebpf
