#include "components/pyroscope/ebpf/python/python_layout.h"

#include <algorithm>
#include <array>

namespace alloy::pyroscope::ebpf {
namespace {

// Up to 3.10, each frame is an object.
PythonLayout layout_with_frame_objects(int minor) {
  PythonLayout layout{.runtime_interpreters = 32,
                      .interpreter_next = 0,
                      .interpreter_threads = 8,
                      .thread_next = 8,
                      .thread_handle = 176,
                      .thread_frame = 24,
                      .frame_in_holder = {},
                      .frame_caller = 24,
                      .frame_code = 32,
                      .frame_instruction = 104,
                      .code_first_line = 40,
                      .code_file = 104,
                      .code_name = 112,
                      .code_line_table = 120,
                      .line_table = PythonLineTable::differences};
  if (minor == 7) {
    layout.runtime_interpreters = 24;
    layout.code_first_line = 36;
    layout.code_file = 96;
    layout.code_name = 104;
    layout.code_line_table = 112;
  }
  if (minor == 10) {
    layout.frame_instruction = 96;
    layout.bytes_per_instruction = 2;
    layout.line_table = PythonLineTable::ranges;
  }
  return layout;
}

PythonLayout layout_of_11() {
  return {.runtime_interpreters = 40,
          .interpreter_next = 0,
          .interpreter_threads = 16,
          .thread_next = 8,
          .thread_handle = 152,
          .thread_id = 160,
          .thread_frame = 56,
          .frame_in_holder = 8,
          .frame_caller = 48,
          .frame_code = 32,
          .frame_instruction = 56,
          .code_first_line = 72,
          .code_file = 112,
          .code_name = 128,
          .code_line_table = 136,
          .code_instructions = 184};
}

PythonLayout layout_of_12() {
  return {.runtime_interpreters = 40,
          .interpreter_next = 0,
          .interpreter_threads = 72,
          .thread_next = 8,
          .thread_handle = 136,
          .thread_id = 144,
          .thread_frame = 56,
          .frame_in_holder = 0,
          .frame_caller = 8,
          .frame_code = 0,
          .frame_instruction = 56,
          .frame_owner = 70,
          .code_first_line = 68,
          .code_file = 112,
          .code_name = 128,
          .code_line_table = 136,
          .code_instructions = 192,
          .text_data = 40,
          .wide_text_data = 56};
}

// Newer Python versions have inserted words into _Py_DebugOffsets, so each version has its own
// index for the first word of each group of offsets.
struct DebugOffsetGroups {
  size_t thread = 0;
  size_t frame = 0;
  size_t code = 0;
  size_t bytes = 0;
  size_t text = 0;
};

std::optional<PythonLayout> layout_by_debug_offsets(int minor, uint64_t runtime,
                                                    RemoteMemory& memory) {
  constexpr uint64_t cookie = 0x7970677562656478;  // The bytes of the magic text "xdebugpy".
  constexpr DebugOffsetGroups groups_of_13{19, 28, 34, 64, 67};
  constexpr DebugOffsetGroups groups_of_14{22, 31, 39, 74, 77};
  constexpr uint64_t offset_max = 1 << 20;
  // The limit for the distance between a code object's fields.
  constexpr uint32_t code_bytes_max = 4096;
  const DebugOffsetGroups at = minor == 13 ? groups_of_13 : groups_of_14;
  const auto words = memory.record<std::array<uint64_t, 81>>(runtime);
  const uint64_t version = words[1];
  if (words[0] != cookie || version >> 24 != 3 || (version >> 16 & 0xff) != uint64_t(minor))
    return std::nullopt;
  const bool is_free_threaded = words[2] != 0;
  const auto offset = [&](size_t index) {
    return static_cast<uint32_t>(std::min(words[index], offset_max));
  };
  const uint32_t first_line = offset(at.code + 5);
  const uint32_t line_table = offset(at.code + 4);
  if (line_table < first_line || line_table - first_line > code_bytes_max) return std::nullopt;
  const uint32_t text_data = offset(at.text + 3);
  constexpr uint32_t utf8_bytes = 16;  // Non-ASCII strings may also cache a UTF-8 copy.
  return PythonLayout{.runtime_interpreters = offset(5),
                      .interpreter_next = offset(8),
                      .interpreter_threads = offset(9),
                      .thread_next = offset(at.thread + 2),
                      .thread_handle = offset(at.thread + 5),
                      .thread_id = offset(at.thread + 6),
                      .thread_frame = offset(at.thread + 4),
                      .frame_in_holder = {},
                      .frame_caller = offset(at.frame + 1),
                      .frame_code = offset(at.frame + 2),
                      .frame_instruction = offset(at.frame + 3),
                      .frame_owner = offset(at.frame + 5),
                      .code_first_line = first_line,
                      .code_file = offset(at.code + 1),
                      .code_name = offset(at.code + 3),
                      .code_line_table = line_table,
                      .code_instructions = offset(at.code + 9),
                      .bytes_size = offset(at.bytes + 1),
                      .bytes_data = offset(at.bytes + 2),
                      .text_length = offset(at.text + 2),
                      .text_state = offset(at.text + 1),
                      .text_kind_bit = is_free_threaded && minor >= 14 ? 8U : 2U,
                      .text_data = text_data,
                      .wide_text_data = text_data + utf8_bytes};
}

}  // namespace

std::optional<PythonLayout> python_layout(int minor, uint64_t runtime, RemoteMemory& memory) {
  if (minor >= 7 && minor <= 10) return layout_with_frame_objects(minor);
  if (minor == 11) return layout_of_11();
  if (minor == 12) return layout_of_12();
  if (minor == 13 || minor == 14) return layout_by_debug_offsets(minor, runtime, memory);
  return std::nullopt;
}

}  // namespace alloy::pyroscope::ebpf
