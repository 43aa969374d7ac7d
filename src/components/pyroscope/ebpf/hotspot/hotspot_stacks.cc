#include "components/pyroscope/ebpf/hotspot/hotspot_stacks.h"

#include <algorithm>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t hotspot_word_bytes = 8;

// The positions of values in an interpreter frame, in words from its frame pointer.
constexpr int interpreted_return = 1;
constexpr int interpreted_caller_stack = -1;
constexpr int interpreted_method = -3;
constexpr int interpreted_bytecode = -8;
constexpr int interpreted_bytecode_of_java_8 = -7;

// Tells whether machine code contains "sub rsp, <number>".
bool makes_room_on_stack(std::string_view code) {
  return code.contains("\x48\x83\xec") || code.contains("\x48\x81\xec");
}

// Methods end with "add rsp, <number>", "pop rbp", a safepoint check, and "ret". Tells whether the
// instruction at `at` is one of the last three.
bool is_about_to_return(std::string_view code, size_t at) {
  constexpr char pop = '\x5d';
  constexpr char leave = '\xc3';
  constexpr size_t look_bytes_max = 13;
  if (at >= code.size()) return false;
  if (code[at] == pop || code[at] == leave) return true;
  const size_t end = code.find(leave, at);
  for (size_t i = 7; i < at && end != std::string_view::npos; ++i) {
    if (code[i] != pop || end - i > look_bytes_max + 1) continue;
    if (code.substr(i - 4, 3) == "\x48\x83\xc4" || code.substr(i - 7, 3) == "\x48\x81\xc4")
      return !code.substr(i, at - i).contains(leave);
  }
  return false;
}

}  // namespace

bool HotSpotStacks::is_there() {
  memory_.forget();
  return layout_.version.in(0, memory_) != 0;
}

std::optional<Registers> HotSpotStacks::read_interpreted(const MachineFrame& frame,
                                                         std::vector<ScriptFrame>& functions) {
  const auto word = [&](int index) {
    return frame.stack.word(frame.registers.frame_pointer + index * hotspot_word_bytes);
  };
  const auto address = word(interpreted_method);
  auto method = address ? methods_.find(*address, frame.time) : nullptr;
  if (!method) return std::nullopt;
  const int bytecode = layout_.only_heap ? interpreted_bytecode_of_java_8 : interpreted_bytecode;
  const uint64_t offset = method->offset_of(word(bytecode).value_or(0));
  functions.push_back({std::move(method), offset});
  // The interpreter extends the frame of its caller, so it notes where that ended before.
  const auto instruction = word(interpreted_return);
  if (!instruction) return std::nullopt;
  return Registers{.frame_pointer = word(0).value_or(0),
                   .stack_pointer = word(interpreted_caller_stack).value_or(0),
                   .instruction = *instruction};
}

std::optional<Registers> HotSpotStacks::caller_behind(const MachineFrame& frame,
                                                      uint64_t frame_bytes) {
  const uint64_t end = frame.registers.stack_pointer + frame_bytes;
  const auto instruction = frame.stack.word(end - hotspot_word_bytes);
  if (!instruction || !code_.contains(*instruction)) return std::nullopt;
  // Each frame begins with the caller's frame pointer, unless it is just the return address.
  const auto saved = frame.stack.word(end - 2 * hotspot_word_bytes);
  return Registers{saved.value_or(frame.registers.frame_pointer), end, *instruction};
}

bool HotSpotStacks::is_outside_frame(const HotSpotCode& code, uint64_t instruction) {
  constexpr uint64_t entry_bytes_max = 256;
  if (instruction < code.frame_complete) {
    const uint64_t size = std::min(instruction - code.begin, entry_bytes_max);
    return !makes_room_on_stack(memory_.text(instruction - size, size));
  }
  constexpr size_t around = 24;
  return is_about_to_return(memory_.text(instruction - around, 2 * around), around);
}

std::optional<Registers> HotSpotStacks::read(const MachineFrame& frame,
                                             std::vector<ScriptFrame>& functions) {
  const HotSpotCode* code = code_.find(frame.running(), frame.time);
  if (code == nullptr) return std::nullopt;
  if (code->kind == HotSpotCode::Kind::interpreter) return read_interpreted(frame, functions);
  if (code->kind == HotSpotCode::Kind::method) {
    uint64_t address = frame.running();
    if (frame.registers.instruction == code->deoptimizer) {
      const uint64_t place = frame.registers.stack_pointer + code->original_instruction;
      address = frame.stack.word(place).value_or(0) - 1;
    }
    const std::vector<ScriptFrame>& methods = code_.methods_at(*code, address, frame.time);
    functions.insert(functions.end(), methods.begin(), methods.end());
  } else {
    functions.push_back({code->function, 0});
  }
  const bool has_size = code->frame_bytes != 0;
  if (frame.halt == Halt::interrupt &&
      (!has_size || is_outside_frame(*code, frame.registers.instruction))) {
    for (const uint64_t words : {1, 2})
      if (const auto caller = caller_behind(frame, words * hotspot_word_bytes)) return caller;
  }
  // Stubs without a size have a frame pointer, if they have a frame.
  return has_size ? caller_behind(frame, code->frame_bytes) : std::nullopt;
}

}  // namespace alloy::pyroscope::ebpf
