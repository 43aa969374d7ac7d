#include "components/pyroscope/ebpf/dotnet/dotnet_stacks.h"

namespace alloy::pyroscope::ebpf {
namespace {

// A method has set up its frame after so many bytes of its code.
constexpr uint64_t dotnet_entry_bytes_max = 32;

}  // namespace

void DotnetStacks::begin_sample() {
  memory_.forget();
  if (code_) return;
  if (const uint64_t root = memory_.word(variables_)) code_.emplace(layout_, root, memory_);
}

bool DotnetStacks::is_there() {
  memory_.forget();
  return !memory_.text(variables_, 1).empty();
}

// A method pushes the frame pointer and other registers, and makes room. Then it sets its own frame
// pointer with "lea rbp, [rsp + <number>]" or "mov rbp, rsp".
bool DotnetStacks::is_outside_frame(const DotnetCode& code, const Registers& registers) {
  constexpr uint8_t leave = 0xc3;
  if (!code.has_frame_pointer || memory_.record<uint8_t>(registers.instruction) == leave)
    return true;
  if (registers.instruction - code.begin > dotnet_entry_bytes_max) return false;
  const std::string done = memory_.text(code.begin, registers.instruction - code.begin);
  return !done.contains("\x48\x8d\x6c\x24") && !done.contains("\x48\x8d\xac\x24") &&
         !done.contains("\x48\x8b\xec");
}

std::optional<Registers> DotnetStacks::read(const MachineFrame& frame,
                                            std::vector<ScriptFrame>& functions) {
  if (!code_) return std::nullopt;
  const Registers& now = frame.registers;
  const DotnetCode* code = code_->find(frame.running(), frame.time);
  if (code != nullptr) functions.push_back({code->function});
  if (frame.halt == Halt::call || (code != nullptr && !is_outside_frame(*code, now)))
    return std::nullopt;
  // The return address lies above any registers pushed so far: above the saved frame pointer, if
  // the method pushes that first.
  const bool has_pushed = code != nullptr && code->has_frame_pointer &&
                          now.instruction != code->begin &&
                          now.instruction - code->begin <= dotnet_entry_bytes_max;
  constexpr uint64_t words_max = 32;
  for (uint64_t i = 0; i < (has_pushed ? words_max : 2); ++i) {
    const uint64_t at = now.stack_pointer + i * sizeof(uint64_t);
    if (has_pushed && frame.stack.word(at - sizeof(uint64_t)) != now.frame_pointer) continue;
    const uint64_t instruction = frame.stack.word(at).value_or(0);
    if (region_at(frame.regions, instruction) != nullptr && code_->contains(instruction))
      return Registers{now.frame_pointer, at + sizeof(uint64_t), instruction};
  }
  return std::nullopt;
}

}  // namespace alloy::pyroscope::ebpf
